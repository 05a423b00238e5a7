using Broker.Protocol;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Tests.Links;

public sealed class TransactionTests
{
    private const uint Worker = 0;
    private const uint Sender = 1;
    private const uint Control = 2;

    [Fact]
    public void A_commit_applies_sends_and_receives_together_even_after_their_links_have_closed()
    {
        using var rig = new Rig();
        (Peer peer, byte[] transaction) = Process(rig);
        peer.Detach(Worker);
        peer.Detach(Sender);
        Assert.Equal((0, 0), (rig.Router.Logs["news"].Count, rig.Router.Settled.Count));

        Assert.IsType<Accepted>(peer.Discharge(Control, transaction));

        Assert.Equal((1, 1), (rig.Router.Commits, rig.Router.Logs["news"].Count));
        Assert.Equal([(0, Settlement.Accept)], rig.Router.Settled);
    }

    [Theory]
    [InlineData("rollback")]
    [InlineData("detach")]
    [InlineData("failed write")]
    [InlineData("malformed send")]
    [InlineData("oversized send")]
    [InlineData("partial send")]
    [InlineData("send on a failed link")]
    [InlineData("accept of a returned message")]
    public void Without_a_commit_nothing_is_sent_and_the_message_returns(string how)
    {
        using var rig = new Rig();
        (Peer peer, byte[] transaction) = Process(rig);
        rig.Router.WriteError = how == "failed write" ? new(ErrorCode.PolicyViolation, "Full.") : null;
        if (how == "malformed send")
            peer.Publish(Sender, [0xff], transaction);
        byte[] oversized = Sample.Text(new string('x', Rig.MaxMessageBytes));
        if (how is "oversized send" or "send on a failed link")
            peer.Publish(Sender, oversized, how == "oversized send" ? transaction : null, how != "oversized send");
        if (how == "send on a failed link")
            peer.Publish(Sender, Sample.Text("lost"), transaction);
        if (how == "partial send")
            peer.Send(new Transfer { Handle = Sender, DeliveryId = 99, More = true, State = Accept(transaction) }, [0]);
        if (how == "accept of a returned message")
            peer.Settle(7, Accept(transaction));

        if (how == "detach")
            peer.Detach(Control);
        else if (how == "rollback")
            Assert.IsType<Accepted>(peer.Discharge(Control, transaction, fail: true));
        else
            AssertRejected(AmqpFault.TransactionRollback, peer.Discharge(Control, transaction));

        Assert.Empty(rig.Router.Logs["news"]);
        Assert.Equal(1, Sample.FailuresOf(Assert.Single(peer.Deliveries()).Message));
    }

    [Fact]
    public void A_message_that_was_processed_twice_after_a_leader_change_cannot_commit()
    {
        using var rig = new Rig();
        (Peer peer, byte[] transaction) = Process(rig);
        rig.Router.LoseLocks();
        rig.Run();
        peer.Settle(peer.Deliveries().Single().Id, Accept(transaction));
        peer.Publish(Sender, Sample.Text("result"), transaction);

        AssertRejected(AmqpFault.TransactionRollback, peer.Discharge(Control, transaction));

        Assert.Equal((0, 1), (rig.Router.Logs["news"].Count, peer.Deliveries().Count));
    }

    [Fact]
    public void An_unknown_outcome_is_not_reported_as_a_rollback()
    {
        using var rig = new Rig();
        (Peer peer, byte[] transaction) = Process(rig);
        rig.Router.CommitError = new(ErrorCode.RequestTimedOut, "Timed out.") { MayHaveSucceeded = true };

        Assert.Null(peer.Discharge(Control, transaction));

        Assert.Contains("unknown", peer.Take<Detach>().Error.Description);
    }

    [Fact]
    public void The_size_of_a_transaction_is_limited()
    {
        using var rig = new Rig(stateBytes: 1 << 20);
        (Peer peer, byte[] transaction) = Process(rig);
        for (int i = 0; i < 8; i++)
            peer.Publish(Sender, Sample.Text(new string('x', 50_000)), transaction);

        Assert.Contains("at most", Assert.IsType<Rejected>(peer.Discharge(Control, transaction)).Error.Description);
    }

    [Fact]
    public void XA_and_unknown_ids_are_refused()
    {
        using var rig = new Rig();
        (Peer peer, _) = Process(rig);

        AssertRejected(AmqpFault.UnknownTransaction, peer.Discharge(Control, [1]));
        peer.Publish(Control, Sample.Of(new AmqpValue { Value = new Declare { GlobalId = "xid" } }));
        AssertRejected(AmqpFault.NotImplemented, peer.TakeLastOutcome());
        peer.Sender(new Coordinator { Capabilities = new(["amqp:distributed-transactions"]) });
        Assert.Contains("XA", peer.Take<Detach>().Error.Description);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_consumer_timeout_takes_messages_from_an_open_transaction(bool isAttached)
    {
        using var rig = new Rig { ConsumerTimeout = TimeSpan.FromSeconds(5) };
        (Peer hung, byte[] transaction) = Process(rig);
        if (!isAttached)
            hung.Detach(0);
        Peer next = rig.Connect();
        next.Receiver(Peer.From("jobs"), credit: 1);
        rig.Advance(4.9);
        Assert.Empty(next.Texts());

        rig.Advance(2);

        Assert.Equal(1, Sample.FailuresOf(Assert.Single(next.Deliveries()).Message));
        if (isAttached)
            Assert.Contains("share.consumer.timeout.ms", hung.Take<Detach>().Error.Description);
        AssertRejected(AmqpFault.TransactionRollback, hung.Discharge(Control, transaction));
        Assert.Empty(rig.Router.Logs["news"]);
    }

    [Fact]
    public void A_receiver_has_no_consumer_timeout_by_default()
    {
        using var rig = new Rig();
        (Peer slow, byte[] transaction) = Process(rig);
        rig.Advance(2);
        rig.Services.Consumers.Stalls.AddTime(TimeSpan.FromHours(2));
        rig.Advance(2);

        Assert.IsType<Accepted>(slow.Discharge(Control, transaction));
    }

    private static TransactionalState Accept(byte[] id) => new() { TxnId = id, Outcome = new Accepted() };

    private static void AssertRejected(string condition, DeliveryState? outcome) =>
        Assert.Equal(condition, Assert.IsType<Rejected>(outcome).Error.Condition.Value);

    /// <summary>Receives a job and sends its result in a transaction that stays open.</summary>
    private static (Peer Peer, byte[] Transaction) Process(Rig rig)
    {
        rig.Router.Add("jobs", Sample.Text("job"));
        Peer peer = rig.Connect();
        peer.Receiver(Peer.From("jobs"), credit: 10);
        peer.Sender("news");
        byte[] transaction = peer.Declare(peer.Sender(new Coordinator()));
        peer.Settle(peer.Deliveries().Single().Id, Accept(transaction));
        peer.Publish(Sender, Sample.Text("result"), transaction);
        Assert.IsType<Accepted>(Assert.IsType<TransactionalState>(peer.TakeLastOutcome()).Outcome);
        return (peer, transaction);
    }
}
