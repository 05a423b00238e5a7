using Broker.Amqp.Links;
using Broker.Protocol;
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
    public void A_message_over_the_limit_detaches_its_link()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();

        peer.Publish(peer.Sender("jobs"), Sample.Text(new string('x', 2 * Rig.MaxMessageBytes)));

        Assert.Equal(AmqpFault.MessageSizeExceeded, peer.Take<Detach>().Error.Condition.Value);
        Assert.Equal((false, 0), (peer.Has<Close>(), rig.Router.Logs["jobs"].Count));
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
