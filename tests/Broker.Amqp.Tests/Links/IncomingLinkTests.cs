using Broker.Amqp.Links;
using Broker.Amqp.Messages;
using Broker.Protocol;
using Broker.Server.Queues.Messaging.Sources;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Tests.Links;

public sealed class IncomingLinkTests
{
    [Fact]
    public void A_message_is_accepted_only_once_it_is_committed()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        rig.Router.HoldWrites();

        peer.Publish(peer.Sender("jobs"), Sample.Text("a"));
        Assert.Null(peer.TakeLastOutcome());
        rig.Router.ResumeWrites();
        rig.Run();

        Assert.IsType<Accepted>(peer.TakeLastOutcome());
    }

    [Fact]
    public void A_failed_write_is_rejected_or_detaches_a_sender_that_does_not_wait()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint link = peer.Sender("jobs");
        rig.Router.WriteError = new(ErrorCode.PolicyViolation, "The queue is full.");

        peer.Publish(link, Sample.Text("a"));
        Error error = Assert.IsType<Rejected>(peer.TakeLastOutcome()).Error;
        peer.Publish(link, Sample.Text("b"), settled: true);

        Assert.Equal(AmqpFault.ResourceLimitExceeded, error.Condition.Value);
        Assert.Equal("The queue is full.", peer.Take<Detach>().Error.Description);
    }

    [Fact]
    public void A_malformed_message_is_rejected_alone()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint link = peer.Sender("jobs");

        peer.Publish(link, [0, 0x53, 0x77, .. new byte[1000]]);
        Assert.Contains("nested", Assert.IsType<Rejected>(peer.TakeLastOutcome()).Error.Description);
        peer.Publish(link, Sample.Text("a"));

        Assert.IsType<Accepted>(peer.TakeLastOutcome());
    }

    [Fact]
    public void A_message_over_the_limit_is_rejected_alone()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint link = peer.Sender("jobs");

        peer.Publish(link, Sample.Text(new string('x', 2 * Rig.MaxMessageBytes)));
        Error error = Assert.IsType<Rejected>(peer.TakeLastOutcome()).Error;
        peer.Publish(link, Sample.Text("a"));

        Assert.Equal(AmqpFault.MessageSizeExceeded, error.Condition.Value);
        Assert.IsType<Accepted>(peer.TakeLastOutcome());
        Assert.Single(rig.Router.Logs["jobs"]);
    }

    [Fact]
    public void Waiting_messages_of_different_links_keep_the_order_of_their_session()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint[] links = [peer.Sender("jobs"), peer.Sender("queue://jobs")];
        rig.Router.Pause = TimeSpan.FromSeconds(1);

        for (int i = 0; i < 6; i++)
            peer.Publish(links[i % 2], Sample.Text($"{i}"));
        rig.Advance(3);

        Assert.Equal("012345", string.Concat(rig.Router.Logs["jobs"].Select(each => (char)each.Value!.Value.Span[0])));
    }

    [Theory]
    [InlineData("AMQ_SCHEDULED_DELAY", 5000L, 6000)]
    [InlineData("AMQ_SCHEDULED_DELAY", "5000", 6000)]
    [InlineData("_AMQ_SCHED_DELIVERY", 5000L, 5000)]
    public void The_scheduling_properties_of_other_brokers_delay_a_message(string name, object value, long due)
    {
        byte[] message = Sample.Text("a", Sample.Properties((name, value), ("AMQ_SCHEDULED_REPEAT", 0)));

        Assert.Equal(new(due, long.MaxValue), Schedule.Of(Sample.Stored(new MessageRecord(message, 0).Record)));
    }

    [Theory]
    [InlineData("AMQ_SCHEDULED_DELAY", "soon", AmqpFault.InvalidField)]
    [InlineData("AMQ_SCHEDULED_REPEAT", 9, AmqpFault.NotImplemented)]
    [InlineData("AMQ_SCHEDULED_CRON", "0 * * * *", AmqpFault.NotImplemented)]
    public void An_unusable_schedule_is_rejected(string name, object value, string condition)
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();

        peer.Publish(peer.Sender("jobs"), Sample.Text("a", Sample.Properties((name, value))));

        Assert.Equal(condition, Assert.IsType<Rejected>(peer.TakeLastOutcome()).Error.Condition.Value);
    }

    [Fact]
    public void Credit_is_renewed_only_as_messages_are_committed()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint link = peer.Sender("jobs");
        Assert.Equal((uint)IncomingLink.Window, peer.Take<Flow>().LinkCredit);
        for (int i = 0; i < IncomingLink.Window / 4; i++)
            peer.Publish(link, Sample.Text("a"));
        Assert.Equal((uint)IncomingLink.Window, peer.Take<Flow>().LinkCredit);

        rig.Router.HoldWrites();
        for (int i = 0; i <= IncomingLink.Window; i++)
            peer.Publish(link, Sample.Text("a"));
        rig.Router.ResumeWrites();
        rig.Run();

        Assert.Equal(AmqpFault.TransferLimitExceeded, peer.Take<Detach>().Error.Condition.Value);
    }

    [Fact]
    public void A_sender_over_its_quota_waits()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint link = peer.Sender("jobs");
        rig.Router.Pause = TimeSpan.FromSeconds(2);

        peer.Publish(link, Sample.Text("a"));
        peer.Publish(link, Sample.Text("b"));
        rig.Advance(1);
        Assert.Null(peer.TakeLastOutcome());
        rig.Advance(4);

        Assert.IsType<Accepted>(peer.TakeLastOutcome());
    }

    [Fact]
    public void A_new_link_gets_no_credit_while_the_client_is_over_its_quota()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        rig.Router.Pause = TimeSpan.FromSeconds(2);

        peer.Sender("jobs");
        Assert.False(peer.Has<Flow>());
        rig.Advance(2);

        Assert.True(peer.Has<Flow>());
    }

    [Fact]
    public void Senders_that_wait_leave_memory_for_deliveries()
    {
        using var rig = new Rig(transitBytes: 1 << 20);
        Peer peer = rig.Connect();
        uint link = peer.Sender("jobs");
        rig.Router.HoldWrites();

        for (int i = 0; i < 30; i++)
            peer.Publish(link, Sample.Text(new string('x', 50_000)));

        Assert.InRange(rig.Services.Transit.Used, 500_000, 600_000);
    }

    [Theory]
    [InlineData("nowhere", null, AmqpFault.NotFound)]
    [InlineData("secret", null, AmqpFault.UnauthorizedAccess)]
    [InlineData("news", "queue", AmqpFault.PreconditionFailed)]
    [InlineData("jobs", "topic", AmqpFault.PreconditionFailed)]
    [InlineData("topic://jobs", null, AmqpFault.PreconditionFailed)]
    [InlineData("queue://news", null, AmqpFault.PreconditionFailed)]
    [InlineData("/queues/n%65ws", null, AmqpFault.PreconditionFailed)]
    public void A_bad_address_refuses_the_link(string address, string? kind, string condition)
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();

        peer.Sender(new Target { Address = address, Capabilities = kind is null ? null : new([kind]) });

        Assert.Null(peer.Take<Attach>().Target);
        Assert.Equal(condition, peer.Take<Detach>().Error.Condition.Value);
    }

    [Fact]
    public void An_anonymous_link_routes_each_message_and_a_temporary_queue_ends_with_its_link()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint owner = peer.Sender(new Target { Dynamic = true }), relay = peer.Sender(null);
        string temporary = ((Target)peer.Take<Attach>().Target).Address.ToString()!;

        peer.Publish(relay, Sample.Text("a", new Properties { To = temporary }));
        Assert.Single(rig.Router.Logs[temporary]);
        peer.Detach(owner);
        peer.Publish(relay, Sample.Text("b", new Properties { To = temporary }));

        Assert.Equal(AmqpFault.NotFound, Assert.IsType<Rejected>(peer.TakeLastOutcome()).Error.Condition.Value);
    }
}
