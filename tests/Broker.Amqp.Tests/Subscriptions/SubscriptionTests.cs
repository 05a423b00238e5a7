using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Messaging.Sources;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Tests.Subscriptions;

public sealed class SubscriptionTests
{
    [Fact]
    public void A_non_durable_subscriber_gets_new_messages_that_match_when_they_are_due()
    {
        using var rig = new Rig();
        rig.Router.Add("news", Numbered("old", 2));
        Peer peer = rig.Connect();
        peer.Receiver(Peer.From("news", "n > 1"), credit: 10);

        rig.Router.Add(
            "news",
            Numbered("delayed", 2, new MessageAnnotations { Map = { { "x-opt-delivery-delay", 5000L } } }),
            Numbered("expired", 2, new Properties { AbsoluteExpiryTime = DateTime.UnixEpoch.AddSeconds(1) }),
            Numbered("low", 1),
            Numbered("now", 2));
        rig.Advance(4.5);
        Assert.Equal(["now"], peer.Texts());
        rig.Advance(1);

        Assert.Equal(["delayed"], peer.Texts());
    }

    [Fact]
    public void A_non_durable_subscriber_gets_a_failed_message_again_up_to_the_limit()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        peer.Receiver(Peer.From("news"), credit: 100);
        rig.Router.Add("news", Sample.Text("a"));
        rig.Run();

        for (int failures = 0; failures < TailSource.DeliveryLimit; failures++)
        {
            (uint id, byte[] message) = Assert.Single(peer.Deliveries());
            Assert.Equal(failures, Sample.FailuresOf(message));
            peer.Settle(id, new Modified { DeliveryFailed = true });
        }

        Assert.Empty(peer.Texts());
    }

    [Fact]
    public void Small_credit_skips_no_match_behind_many_other_messages()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint link = peer.Receiver(Peer.From("news", "n = 1"));
        rig.Router.Add("news", [.. Enumerable.Range(0, 300).Select(i => Numbered($"{i}", i % 100 / 99))]);

        for (int i = 0; i < 4; i++)
            peer.Grant(link, 1, drain: true);

        Assert.Equal(["99", "199", "299"], peer.Texts());
    }

    [Fact]
    public void No_local_leaves_out_the_messages_of_the_own_container()
    {
        using var rig = new Rig();
        Peer own = rig.Connect("own"), other = rig.Connect("other");
        Source source = Peer.From("news");
        source.FilterSet = new() { { "no-local", new DescribedType(0x0000468C00000003UL, "NoLocalFilter{}") } };
        own.Receiver(source, credit: 10);

        own.Publish(own.Sender("news"), Sample.Text("own"));
        other.Publish(other.Sender("news"), Sample.Text("other"));

        Assert.Equal(["other"], own.Texts());
    }

    [Fact]
    public void A_durable_subscription_outlives_a_detach_and_ends_when_it_is_closed()
    {
        using var rig = new Rig();
        Peer first = rig.Connect(), second = rig.Connect(), third = rig.Connect();
        first.Detach(first.Receiver(Durable(), name: "sub"), closed: false);
        rig.Router.Add("news", Numbered("low", 1), Numbered("kept", 2));

        uint link = second.Receiver(Durable(), credit: 10, "sub");
        Assert.Equal(["kept"], second.Texts());
        third.Detach(third.Receiver(null, name: "sub"));
        Assert.Equal(AmqpFault.ResourceLocked, third.Take<Detach>().Error.Condition.Value);

        second.Detach(link, closed: false);
        third.Detach(third.Receiver(null, name: "sub"));
        Assert.Null(third.Take<Detach>().Error);
        third.Receiver(null, name: "sub");
        Assert.Equal(AmqpFault.NotFound, third.Take<Detach>().Error.Condition.Value);
    }

    [Fact]
    public void A_subscription_in_use_on_another_broker_is_locked()
    {
        using var rig = new Rig { OtherBrokers = [new Claim(IsChanging: true, null)] };
        Peer peer = rig.Connect();

        peer.Receiver(Durable(), name: "sub");
        Assert.False(peer.Has<Attach>());
        rig.OtherBrokers = [new Claim(IsChanging: false, 0)];
        rig.Advance(1);

        Assert.Equal(AmqpFault.ResourceLocked, peer.Take<Detach>().Error.Condition.Value);
    }

    [Fact]
    public void A_shared_subscription_divides_its_messages_and_ends_with_its_last_consumer()
    {
        using var rig = new Rig();
        Peer first = rig.Connect("a"), second = rig.Connect("b"), third = rig.Connect("c");
        first.Receiver(Peer.From("news", null, "shared", "global"), credit: 1, "sub|global-volatile1");
        second.Receiver(Peer.From("news", null, "shared", "global"), credit: 1, "sub|global-volatile2");
        third.Receiver(Peer.From("news", "n = 1", "shared", "global"), credit: 1, "sub|global-volatile1");
        rig.Router.Add("news", Sample.Text("1"), Sample.Text("2"));
        rig.Run();

        Assert.Equal(["1", "2"], first.Texts().Concat(second.Texts()).Order());
        Assert.Equal(AmqpFault.ResourceLocked, third.Take<Detach>().Error.Condition.Value);
        first.Detach(0);
        Assert.Contains("amqp-volatile.sub", rig.Router.Groups);
        second.Abort();
        rig.Run();
        Assert.Equal(["jobs"], rig.Router.Groups);
    }

    private static byte[] Numbered(string text, int n, params AmqpDescribed[] sections) =>
        Sample.Text(text, [.. sections, Sample.Properties(("n", n))]);

    private static Source Durable()
    {
        Source source = Peer.From("news", "n > 1", "topic");
        source.Durable = 2;
        return source;
    }
}
