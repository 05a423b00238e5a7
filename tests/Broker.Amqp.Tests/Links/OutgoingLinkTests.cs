using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Tests.Links;

public sealed class OutgoingLinkTests
{
    [Theory]
    [InlineData(64 << 20, 12_000, 12_000)]
    [InlineData(1 << 20, 1_500, 2_048)]
    public void Memory_limits_unsettled_messages_and_a_connection_leaves_half_of_it(int bytes, int least, int most)
    {
        using var rig = new Rig(stateBytes: bytes);

        Assert.InRange(Worker(rig, messages: 12_000, credit: 12_000).Deliveries().Count, least, most);
    }

    [Fact]
    public void Outcomes_become_settlements_and_only_failures_are_counted()
    {
        using var rig = new Rig();
        Peer peer = Worker(rig, messages: 7, credit: 7);
        DeliveryState?[] outcomes =
        [
            new Accepted(), new Rejected(), new Released(), new Modified(), new Modified { DeliveryFailed = true },
            new Modified { DeliveryFailed = true, UndeliverableHere = true }, null,
        ];

        foreach (((uint id, _), DeliveryState? outcome) in peer.Deliveries().Zip(outcomes))
            peer.Settle(id, outcome);
        peer.Grant(0, 10);

        Assert.Equal(
            "Accept Reject Return Return Release Reject Release",
            string.Join(' ', rig.Router.Settled.Select(each => each.Settlement)));
        Assert.Equal([0, 0, 1, 1], peer.Deliveries().Select(each => Sample.FailuresOf(each.Message)));
    }

    [Theory]
    [InlineData("queue", 9, 1, true)]
    [InlineData("queue", 2, 0, true)]
    [InlineData("durable", 9, 0, true)]
    [InlineData("queue", 2, 1, false)]
    [InlineData("drained", 9, 0, false)]
    [InlineData("transacted", 2, 0, false)]
    [InlineData("shared", 9, 0, false)]
    [InlineData("other client", 9, 0, false)]
    public void A_release_counts_only_for_a_failed_JMS_listener(string kind, uint credit, uint released, bool counts)
    {
        using var rig = new Rig();
        Peer peer = rig.Dial().Open("app", 1000, 65_536, null, kind == "other client" ? "other" : "QpidJMS");
        if (kind == "transacted")
            peer.Sender(new Coordinator());
        Source source = kind is "durable" or "shared" ? Peer.From("news", null, "shared") : Peer.From("jobs");
        source.Durable = kind == "durable" ? 2u : 0;
        uint link = peer.Receiver(source, credit);
        rig.Router.Add($"{source.Address}", Sample.Text("a"), Sample.Text("b"));
        rig.Run();
        Assert.Equal(["a", "b"], peer.Texts());
        if (kind == "drained")
            peer.Grant(link, 1, drain: true);

        peer.Settle(released, new Released());

        Assert.Equal(counts ? Settlement.Release : Settlement.Return, Assert.Single(rig.Router.Settled).Settlement);
    }

    [Fact]
    public void A_released_message_keeps_its_place_while_settlements_are_slow()
    {
        using var rig = new Rig();
        var commit = new TaskCompletionSource();
        rig.Router.SettlementCommit = commit.Task;
        Peer peer = Worker(rig, messages: 7, credit: 6);
        foreach ((uint id, _) in peer.Deliveries())
            peer.Settle(id, id < 5 ? new Accepted() : new Released());

        peer.Grant(0, 2);
        commit.SetResult();
        rig.Run();

        Assert.Equal(["5", "6"], peer.Texts());
    }

    [Fact]
    public void Credit_limits_deliveries_and_a_drain_uses_up_the_rest()
    {
        using var rig = new Rig();
        Peer peer = Worker(rig, messages: 3, credit: 2);
        Assert.Equal(["0", "1"], peer.Texts());

        peer.Grant(0, 5, drain: true);
        Flow drained = peer.Take<Flow>();
        Assert.Equal((7u, 0u, true), (drained.DeliveryCount, drained.LinkCredit, drained.Drain));
        Assert.Equal(["2"], peer.Texts());

        // A drain also ends a fetch that is waiting.
        peer.Grant(0, 1);
        peer.Grant(0, 1, drain: true);
        rig.Router.Add("jobs", Sample.Text("late"));
        rig.Run();
        Assert.Equal(8u, peer.Take<Flow>().DeliveryCount);
        Assert.Empty(peer.Texts());
    }

    [Theory]
    [InlineData("detach", 0)]
    [InlineData("end", 0)]
    [InlineData("close", 0)]
    [InlineData("crash", 1)]
    public void Locks_end_with_the_link_and_only_a_crash_counts(string how, int failures)
    {
        using var rig = new Rig();
        Peer first = Worker(rig, messages: 1, credit: 1), second = Worker(rig, messages: 0, credit: 1);
        rig.Advance(45);
        Assert.Empty(second.Texts());

        if (how == "crash")
            first.Abort();
        else
            first.Send(how == "detach" ? new Detach { Handle = 0 } : how == "end" ? new End() : new Close());
        rig.Run();

        Assert.Equal(failures, Sample.FailuresOf(Assert.Single(second.Deliveries()).Message));
    }

    [Fact]
    public void A_shutdown_marks_unsettled_messages_as_possible_repeats()
    {
        using var rig = new Rig();

        Worker(rig, messages: 1, credit: 1).Connection.Shutdown();
        rig.Run();

        Assert.Equal([(0, Settlement.Interrupt)], rig.Router.Settled);
    }

    [Fact]
    public void A_link_survives_a_leader_change_and_reports_a_lost_lock()
    {
        using var rig = new Rig();
        Peer peer = Worker(rig, messages: 2, credit: 2);
        peer.Deliveries();
        rig.Router.LoseLocks();

        peer.Settle(0, new Accepted(), settled: false);
        Assert.IsType<Released>(peer.Take<Disposition>().State);
        peer.Grant(0, 2);
        Assert.Equal(["0", "1"], peer.Texts());

        // The old delivery of the second message must not release the lock of the new one.
        peer.Settle(1, new Released());
        peer.Send(new Disposition { Role = true, First = 2, Last = uint.MaxValue, State = new Accepted() });
        Assert.IsType<Accepted>(peer.Take<Disposition>().State);
        Assert.Equal([(0, Settlement.Accept), (1, Settlement.Accept)], rig.Router.Settled.Order());
    }

    [Fact]
    public void A_large_message_keeps_to_the_frame_size_and_the_session_window()
    {
        using var rig = new Rig();
        byte[] message = Sample.Text(new string('x', 150_000));
        Peer sender = rig.Connect(), receiver = rig.Connect(window: 3, maxFrame: 512);
        sender.Publish(sender.Sender("jobs"), message);

        receiver.Receiver(Peer.From("jobs"), credit: 1);
        Assert.Equal(3, receiver.Inbox.Count(frame => frame.Command is Transfer));
        receiver.Window = 1000;
        receiver.Grant(0, 1);

        Assert.All(receiver.Inbox, frame => Assert.True(frame.Payload.Count < 512));
        Assert.Equal(message, Assert.Single(receiver.Deliveries()).Message);
    }

    [Fact]
    public void A_browser_sees_unfinished_messages_and_takes_none()
    {
        using var rig = new Rig();
        Peer worker = Worker(rig, messages: 3, credit: 2), browser = rig.Connect();
        worker.Settle(0, new Accepted());
        Source source = Peer.From("jobs");
        source.DistributionMode = "copy";

        browser.Grant(browser.Receiver(source), 10, drain: true);
        Assert.Equal(["1", "2"], browser.Texts());
        browser.Settle(1, new Accepted());

        Assert.Equal(0u, browser.Take<Flow>().LinkCredit);
        Assert.Single(rig.Router.Settled);
    }

    [Theory]
    [InlineData("jobs", "a = ", "position 5")]
    [InlineData("news", "a = ", "position 5")]
    public void An_unusable_selector_refuses_the_link(string address, string selector, string reason)
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();

        peer.Receiver(Peer.From(address, selector), credit: 1);

        Assert.Null(peer.Take<Attach>().Source);
        Assert.Contains(reason, peer.Take<Detach>().Error.Description);
    }

    [Fact]
    public void Deliveries_resume_when_other_clients_free_memory()
    {
        using var rig = new Rig();
        Peer peer = Worker(rig, messages: 3, credit: 0);
        rig.Services.State.Reserve(rig.Services.State.Capacity);
        peer.Grant(0, 10);
        Assert.Equal(["0"], peer.Texts());

        rig.Services.State.Release(rig.Services.State.Capacity);
        rig.Advance(1);

        Assert.Equal(["1", "2"], peer.Texts());
    }

    private static Peer Worker(Rig rig, int messages, uint credit)
    {
        rig.Router.Add("jobs", [.. Enumerable.Range(0, messages).Select(i => Sample.Text($"{i}"))]);
        Peer peer = rig.Connect();
        peer.Receiver(Peer.From("jobs"), credit);
        return peer;
    }
}
