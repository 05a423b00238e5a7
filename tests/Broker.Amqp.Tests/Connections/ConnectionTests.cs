using Broker.Amqp.Connections;
using Broker.Amqp.Wire;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Tests.Connections;

public sealed class ConnectionTests
{
    [Theory]
    [InlineData("ffffffff02000000", AmqpFault.FramingError)]
    [InlineData("0000000402000000", AmqpFault.FramingError)]
    [InlineData("0000000809000000", AmqpFault.FramingError)]
    [InlineData("0000000c0200000000537745", AmqpFault.DecodeError)]
    [InlineData("0000000f02000000005312c0020141", AmqpFault.DecodeError)]
    [InlineData("0000000c0200000700531745", AmqpFault.IllegalState)]
    [InlineData("0000001002000000005316c003015209", "amqp:session:unattached-handle")]
    public void A_bad_frame_closes_only_its_connection(string hex, string condition)
    {
        using var rig = new Rig();
        (Peer bad, Peer good) = (rig.Connect(), rig.Connect());

        bad.Write(Convert.FromHexString(hex));
        rig.Advance(1);
        good.Publish(good.Sender("jobs"), Sample.Text("a"));

        Assert.Equal(condition, bad.Take<Close>().Error.Condition.Value);
        Assert.True(bad.HasEnded);
        Assert.IsType<Accepted>(good.TakeLastOutcome());
    }

    [Fact]
    public void Another_protocol_gets_the_supported_header()
    {
        using var rig = new Rig();
        Peer peer = rig.Dial();

        peer.Write([.. "AMQP\u0001\u0001\0\u000a"u8]);
        rig.Advance(1);

        Assert.Equal([[.. Frames.AmqpHeader]], peer.Headers);
        Assert.True(peer.HasEnded);
    }

    [Fact]
    public void Silent_clients_are_closed_and_get_heartbeats_until_then()
    {
        using var rig = new Rig();
        (Peer unopened, Peer silent, Peer alive) = (rig.Dial(), rig.Connect(idle: 2000), rig.Connect());

        rig.Advance(40);
        Assert.Equal((true, false), (unopened.HasEnded, silent.HasEnded));
        Assert.InRange(silent.Inbox.Count(frame => frame.Command is null), 40, 80);
        alive.Write([0, 0, 0, 8, 2, 0, 0, 0]);
        rig.Advance(25);

        Assert.Contains("amqp.idle.timeout.ms", silent.Take<Close>().Error.Description);
        Assert.False(alive.HasEnded);
    }

    [Fact]
    public void A_client_that_stops_reading_gives_up_its_messages()
    {
        using var rig = new Rig();
        Peer stuck = rig.Connect(), other = rig.Connect();
        stuck.Receiver(Peer.From("jobs"), credit: 100);
        stuck.Reads = false;
        rig.Router.Add("jobs", [.. Enumerable.Repeat(Sample.Text(new string('x', 50_000)), 20)]);
        rig.Run();
        other.Receiver(Peer.From("jobs"), credit: 100);

        rig.Advance(2);
        Assert.Equal(14, other.Deliveries().Count);
        rig.Advance(32);

        Assert.Equal((true, 6), (stuck.HasEnded, other.Deliveries().Count));
    }

    [Fact]
    public void A_shutdown_reports_the_sends_in_flight_before_it_closes()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        rig.Router.HoldWrites();
        peer.Publish(peer.Sender("jobs"), Sample.Text("a"));

        peer.Connection.Shutdown();
        rig.Run();
        Assert.False(peer.Has<Close>());
        rig.Router.ResumeWrites();
        rig.Run();

        Assert.IsType<Accepted>(peer.TakeLastOutcome());
        Assert.Equal(AmqpFault.ConnectionForced, peer.Take<Close>().Error.Condition.Value);
    }

    [Fact]
    public void A_broker_in_a_minority_closes_the_connection_without_waiting_for_its_sends()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint sender = peer.Sender("jobs");
        rig.Router.HoldWrites();
        peer.Publish(sender, Sample.Text("a"));
        rig.Advance(10);
        Assert.False(peer.Has<Close>());

        rig.IsInMinority = true;
        rig.Advance(2);
        rig.Advance(1);

        Assert.Equal(AmqpFault.ConnectionForced, peer.Take<Close>().Error.Condition.Value);
        rig.Router.ResumeWrites();
        rig.Advance(2);
        Assert.False(peer.Has<Disposition>());
        Assert.True(peer.HasEnded);
    }

    [Fact]
    public void Links_are_refused_while_memory_is_full()
    {
        using var rig = new Rig(stateBytes: 40_000);
        Peer peer = rig.Connect();
        uint first = peer.Sender("jobs");
        while (!peer.Has<Detach>())
            peer.Sender("jobs");

        Assert.Equal(AmqpFault.ResourceLimitExceeded, peer.Take<Detach>().Error.Condition.Value);
        peer.Publish(first, Sample.Text("a"));
        Assert.IsType<Accepted>(peer.TakeLastOutcome());
    }

    [Fact]
    public void A_connection_that_has_filled_the_memory_does_not_lock_out_another()
    {
        using var rig = new Rig(stateBytes: 200_000);
        Peer leaking = rig.Connect();
        while (!leaking.Has<Detach>())
            leaking.Sender("jobs");

        Peer other = rig.Connect("other");
        other.Publish(other.Sender("jobs"), Sample.Text("a"));

        Assert.IsType<Accepted>(other.TakeLastOutcome());
    }

    [Fact]
    public void The_buffers_of_idle_senders_do_not_fill_the_budget()
    {
        using var rig = new Rig(stateBytes: 2 << 20);
        for (int i = 0; i < 30; i++)
        {
            Peer peer = rig.Connect();
            peer.Publish(peer.Sender("jobs"), Sample.Text(new string('x', 10_000)));
            Assert.IsType<Accepted>(peer.TakeLastOutcome());
        }
    }

    [Fact]
    public void Handles_beyond_the_limit_close_the_connection()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        for (int i = 0; i < Connection.MaxLinks; i++)
            peer.Sender("jobs");
        Assert.False(peer.Has<Detach>());

        peer.Sender("jobs");

        Assert.Contains("handle-max", peer.Take<Close>().Error.Description);
    }

    // The rig fails on any unexpected exception, and on memory or sessions that outlive the connection.
    [Fact]
    public void Fuzzed_conversations_end_cleanly()
    {
        List<byte[]> conversation = RecordConversation();
        (int closed, int cases) = (0, Tier.Scale(14_000));
        for (int seed = 0; seed < cases; seed++)
        {
            var random = new Random(seed);
            List<byte[]> frames = [.. conversation];
            int at = random.Next(frames.Count);
            if (seed % 3 == 0)
                frames.Insert(random.Next(3, frames.Count), frames[at]);
            if (seed % 6 == 0)
                frames.RemoveAt(at);
            if (seed % 3 != 0)
                frames[at] = Sample.Mutate(frames[at], random);

            using var rig = new Rig();
            Peer peer = rig.Dial();
            frames.ForEach(peer.Write);
            closed += peer.Inbox.Exists(frame => frame.Command is Close { Error: not null }) ? 1 : 0;
        }

        Assert.InRange(closed, cases / 10, cases - (cases / 10));
    }

    private static List<byte[]> RecordConversation()
    {
        using var rig = new Rig();
        Peer peer = rig.Connect();
        uint sender = peer.Sender("jobs"), relay = peer.Sender(null), coordinator = peer.Sender(new Coordinator());
        uint worker = peer.Receiver(Peer.From("jobs", null, "queue"), credit: 5);
        uint shared = peer.Receiver(Peer.From("news", "n > 1", "shared"), credit: 5);
        peer.Receiver(Peer.From("news"), credit: 5);
        peer.Publish(sender, Sample.Everything);
        peer.Publish(relay, Sample.Text("a", new Properties { To = "news" }, Sample.Properties(("n", 2))));
        byte[] transaction = peer.Declare(coordinator);
        peer.Settle(0, new TransactionalState { TxnId = transaction, Outcome = new Accepted() });
        peer.Publish(sender, Sample.Text("b"), transaction);
        peer.Settle(1, new Modified { DeliveryFailed = true }, settled: false);
        peer.Grant(worker, 3, drain: true);
        peer.Detach(worker);
        Assert.IsType<Accepted>(peer.Discharge(coordinator, transaction));
        peer.Detach(shared);
        peer.Send(new End());
        peer.Send(new Close());
        Assert.Null(peer.Take<Close>().Error);
        return peer.Transcript;
    }
}
