using System.Net.Sockets;
using System.Text;
using Broker.Model;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Mesh;

public sealed class PeerMeshTests
{
    private static readonly PeerMethod Echo = new(1);

    private static readonly PeerCall<NoBody, ReadOnlyMemory<byte>> BulkEcho =
        new(Echo, PeerCodec.Empty, PeerCodec.Bytes) { Path = PeerCallPath.Bulk };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Brokers_connect_both_ways_and_answer_calls()
    {
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2);
        two.Mesh.Handle(Echo, (_, body, _) => ValueTask.FromResult(body));
        await MeshUnderTest.Connect(one, two);

        PeerReply reply = await one.Mesh.CallAsync(
            two.Address.Broker, Echo, "hello"u8.ToArray(), Eventually.Deadline, Token);

        Assert.Equal(PeerCallStatus.Ok, reply.Status);
        Assert.Equal("hello", Encoding.UTF8.GetString(reply.Body.Span));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_inbound_connection_is_closed_once_its_pings_stop_but_not_after_a_local_stall(bool isBulk)
    {
        var time = new FakeTimeProvider();
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2, time: time);
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        await using IPeerConnection connection = (await new PeerDialer(one.Mesh.Context).DialAsync(
            two.Address.Broker, two.Address.Address, isBulk ? PeerLane.Bulk : PeerLane.Main, Token)).Connection;
        TimeSpan limit = two.Mesh.Context.Options.SilenceLimit;
        for (int i = 0; i < 5; i++)
        {
            await PingAsync();
            TickFor(2 * limit);
        }

        // The timer's callbacks run in a burst, as they do after the thread pool was starved.
        await PingAsync();
        time.Advance(10 * limit);
        await PingAsync();

        TickFor(5 * limit);

        Exception? end = await Record.ExceptionAsync(
            async () => Assert.Null(await connection.ReceiveAsync(100, deadline.Token)));
        Assert.True(end is null or PeerConnectionException && !deadline.IsCancellationRequested, $"{end}");

        async Task PingAsync()
        {
            await connection.SendAsync([new PeerFrame().Begin(PeerFrameKind.Ping).Seal()], Token);
            Assert.Equal(PeerFrameKind.Pong, (await connection.ReceiveAsync(100, deadline.Token))?.Kind);
        }

        void TickFor(TimeSpan duration)
        {
            TimeSpan interval = two.Mesh.Context.Options.PingInterval;
            for (TimeSpan elapsed = TimeSpan.Zero; elapsed < duration; elapsed += interval)
                time.Advance(interval);
        }
    }

    [Fact]
    public async Task A_call_ends_with_what_went_wrong()
    {
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2);
        var never = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        two.Mesh.Handle(new PeerMethod(2), (_, _, _) => throw new InvalidOperationException("handler"));
        two.Mesh.Handle(new PeerMethod(3), (_, _, _) => new ValueTask<ReadOnlyMemory<byte>>(never.Task));
        await MeshUnderTest.Connect(one, two);

        async Task<PeerCallStatus> Call(int broker, int method, TimeSpan timeout) =>
            (await one.Mesh.CallAsync(new BrokerId(broker), new PeerMethod(method), default, timeout, Token)).Status;

        Assert.Equal(PeerCallStatus.UnknownMethod, await Call(2, 1, Eventually.Deadline));
        Assert.Equal(PeerCallStatus.Failed, await Call(2, 2, Eventually.Deadline));
        Assert.Equal(PeerCallStatus.TimedOut, await Call(2, 3, TimeSpan.FromMilliseconds(20)));
        Assert.Equal(PeerCallStatus.Unavailable, await Call(9, 1, Eventually.Deadline));
        Task<PeerCallStatus> lost = Call(2, 3, Eventually.Deadline);
        await two.DisposeAsync();
        Assert.Equal(PeerCallStatus.Lost, await lost);
        never.SetResult(default);
    }

    [Fact]
    public async Task Calls_in_bulk_have_a_connection_of_their_own()
    {
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2);
        var never = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        two.Mesh.Handle(new PeerMethod(3), (_, _, _) => new ValueTask<ReadOnlyMemory<byte>>(never.Task));
        two.Mesh.Handle(Echo, (_, body, _) => ValueTask.FromResult(body));
        await MeshUnderTest.Connect(one, two);
        BrokerId peer = two.Address.Broker;
        Task[] all = [.. Enumerable.Range(0, PeerMeshOptions.Default.CallsPerPeer).Select(
            _ => one.Mesh.CallAsync(peer, new PeerMethod(3), default, Eventually.Deadline, Token).AsTask())];

        PeerResult<ReadOnlyMemory<byte>> reply = await one.Mesh.SendAsync(
            peer, BulkEcho with { Path = PeerCallPath.Any }, default, Eventually.Deadline, Token);
        Assert.Equal(PeerCallStatus.Busy, reply.Status);
        do
            reply = await one.Mesh.SendAsync(peer, BulkEcho, default, Eventually.Deadline, Token);
        while (reply.Status == PeerCallStatus.Unavailable);

        Assert.Equal(PeerCallStatus.Ok, reply.Status);
        never.SetResult(default);
        await Task.WhenAll(all);
    }

    [Fact]
    public async Task A_process_that_ends_is_reported_gone_and_one_that_returns_is_up_again()
    {
        await using var one = new MeshUnderTest(1);
        var two = new MeshUnderTest(2);
        await MeshUnderTest.Connect(one, two);
        string gone = $"gone 2 {two.Mesh.Self.Process}";

        await two.DisposeAsync();
        await Eventually.BecomesTrue(() => one.Observer.Events.Contains(gone));
        await using var again = new MeshUnderTest(2, bind: two.Address.Address);
        again.Mesh.SetPeers([one.Address]);

        // A session is there a moment before observers hear of it.
        await Eventually.BecomesTrue(() => one.HasSessionWith(again) && one.Observer.Events.Count >= 4);
        Assert.Equal(["up 2", "down 2", gone, "up 2"], one.Observer.Events);
    }

    [Fact]
    public async Task A_copy_of_a_data_directory_is_refused_until_the_original_is_gone()
    {
        await using var one = new MeshUnderTest(1);
        var two = new MeshUnderTest(2);
        await MeshUnderTest.Connect(one, two);
        await using var copy = new MeshUnderTest(2, incarnation: two.Mesh.Self.Incarnation);

        var refused = await Assert.ThrowsAsync<PeerConnectionException>(() => DialAsync(copy, one));
        Assert.Contains("stop one of them", refused.Message, StringComparison.Ordinal);
        Assert.True(one.HasSessionWith(two));
        await two.DisposeAsync();
        await Eventually.BecomesTrue(() => !one.HasSessionWith(two));
        await DialAsync(copy, one);
    }

    [Theory]
    [InlineData(true, "a copy of its data directory")]
    [InlineData(false, "another data directory")]
    [Trait("Tier", "Full")]
    public async Task A_second_process_is_reported_and_the_first_keeps_its_session(bool isCopy, string expected)
    {
        await using var one = new MeshUnderTest(1, silenceLimit: PeerMeshOptions.Default.SilenceLimit);
        await using var two = new MeshUnderTest(2);
        await MeshUnderTest.Connect(one, two);
        await using var second = new MeshUnderTest(2, incarnation: isCopy ? two.Mesh.Self.Incarnation : null);
        second.Mesh.SetPeers([one.Address]);

        await Eventually.BecomesTrue(() => one.Mesh.Duplicates?.Contains(expected, StringComparison.Ordinal) == true);
        Assert.Equal(two.Mesh.Self.Process, one.Mesh.SessionWith(two.Address.Broker)?.Process);
    }

    private static async Task DialAsync(MeshUnderTest from, MeshUnderTest to)
    {
        (IPeerConnection connection, _) = await new PeerDialer(from.Mesh.Context)
            .DialAsync(to.Address.Broker, to.Address.Address, PeerLane.Main, Token);
        await connection.DisposeAsync();
    }

    [Fact]
    public async Task A_reset_with_a_successful_reconnect_changes_nothing()
    {
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2);
        await MeshUnderTest.Connect(one, two);

        // Two closes what one had dialled, and goes on listening.
        await two.Mesh.ResetIncomingAsync();

        await Eventually.BecomesTrue(() => one.Observer.Events.Count >= 3);
        Assert.Equal(["up 2", "down 2", "up 2"], one.Observer.Events);
    }

    [Fact]
    public async Task Another_cluster_is_refused()
    {
        await using var one = new MeshUnderTest(1);
        await using var other = new MeshUnderTest(2, ClusterId.New(new Random(5)));
        PeerConnectionException refusal = await Assert.ThrowsAsync<PeerConnectionException>(
            async () => await one.Mesh.OpenStreamAsync(other.Address.Address, Token));

        Assert.Equal(PeerConnectionError.Protocol, refusal.Error);
        Assert.Contains("belongs to cluster", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("another data.dir", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wrong_broker_behind_an_address_is_refused()
    {
        await using var one = new MeshUnderTest(1);
        await using var three = new MeshUnderTest(3);
        await using var two = new MeshUnderTest(2);
        one.Mesh.SetPeers([new PeerAddress(new BrokerId(3), two.Address.Address)]);
        await MeshUnderTest.Connect(two, three);

        Assert.Null(one.Mesh.SessionWith(three.Address.Broker));
        Assert.Empty(one.Observer.Events);
    }

    [Fact]
    public async Task Before_the_cluster_is_founded_brokers_can_call_each_other()
    {
        await using var one = new MeshUnderTest(1, ClusterId.Empty);
        await using var two = new MeshUnderTest(2, ClusterId.Empty);
        two.Mesh.Handle(Echo, (caller, _, _) =>
            ValueTask.FromResult<ReadOnlyMemory<byte>>(new[] { caller.Cluster.IsEmpty ? (byte)1 : (byte)2 }));
        await MeshUnderTest.Connect(one, two);
        PeerReply before = await one.Mesh.CallAsync(two.Address.Broker, Echo, default, Eventually.Deadline, Token);

        one.Mesh.SetClusterId(MeshUnderTest.Cluster);
        PeerReply after = await one.Mesh.CallAsync(two.Address.Broker, Echo, default, Eventually.Deadline, Token);

        Assert.Equal(1, before.Body.Span[0]);
        Assert.Equal(2, after.Body.Span[0]);
    }

    [Fact]
    public async Task Who_founds_the_cluster_during_a_greeting_says_so_on_that_lane_too()
    {
        var gate = new TaskCompletionSource();
        var network = new SlowSecondGreeting(gate.Task);
        await using var one = new MeshUnderTest(1, ClusterId.Empty, network: network);
        await using var two = new MeshUnderTest(2, ClusterId.Empty);
        two.Mesh.Handle(Echo, (caller, _, _) =>
            ValueTask.FromResult<ReadOnlyMemory<byte>>(new[] { caller.Cluster.IsEmpty ? (byte)1 : (byte)2 }));
        await MeshUnderTest.Connect(one, two);
        await network.Greeted;

        one.Mesh.SetClusterId(MeshUnderTest.Cluster);
        gate.SetResult();
        PeerResult<ReadOnlyMemory<byte>> reply;
        do
            reply = await one.Mesh.SendAsync(two.Address.Broker, BulkEcho, default, Eventually.Deadline, Token);
        while (reply.Status == PeerCallStatus.Unavailable);

        Assert.Equal(2, reply.Value.Span[0]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Disconnecting_closes_only_that_peers_metadata_streams(bool byDialer)
    {
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2);
        var accepted = new TaskCompletionSource<Stream>(TaskCreationOptions.RunContinuationsAsynchronously);
        two.Mesh.AcceptStreams((_, stream) => accepted.SetResult(stream));
        await using Stream dialed = (await one.Mesh.OpenStreamAsync(two.Address.Address, Token)).Stream;
        await using Stream served = await accepted.Task;
        (PeerMesh mesh, Stream near, Stream far) = byDialer ? (one.Mesh, dialed, served) : (two.Mesh, served, dialed);

        mesh.Disconnect(new(3));
        await near.WriteAsync(new byte[1], Token);
        Assert.Equal(1, await far.ReadAsync(new byte[1], Token));

        mesh.Disconnect(new(byDialer ? 2 : 1));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await near.WriteAsync(new byte[1], Token));
        await Assert.ThrowsAnyAsync<IOException>(async () => await far.ReadExactlyAsync(new byte[1], Token));
    }

    [Fact]
    public async Task The_metadata_lane_is_a_raw_stream_both_ways()
    {
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2);
        var accepted = new TaskCompletionSource<Stream>();
        two.Mesh.AcceptStreams((_, stream) => accepted.SetResult(stream));

        (PeerIdentity peer, Stream mine) = await one.Mesh.OpenStreamAsync(two.Address.Address, Token);
        await using Stream theirs = await accepted.Task;
        await using (mine)
        {
            await theirs.WriteAsync("ping"u8.ToArray(), Token);
            await mine.WriteAsync("pong"u8.ToArray(), Token);
            Assert.Equal("ping", await Read(mine));
            Assert.Equal("pong", await Read(theirs));
        }

        Assert.Equal(two.Mesh.Self, peer);

        static async Task<string> Read(Stream stream)
        {
            byte[] bytes = new byte[4];
            await stream.ReadExactlyAsync(bytes, Token);
            return Encoding.UTF8.GetString(bytes);
        }
    }

    [Fact]
    public async Task Garbage_closes_the_connection_and_harms_nobody()
    {
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2);
        byte[][] garbages =
        [
            "GET / HTTP/1.1\r\n\r\n"u8.ToArray(),
            [0, 0, 0, 128, 1, 0, 0, 0],
            [8, 0, 0, 0, 1, 8, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8],
        ];
        foreach (byte[] garbage in garbages)
        {
            using var client = new TcpClient(one.Address.Address.Host, one.Address.Address.Port);
            await client.GetStream().WriteAsync(garbage, Token);
            try
            {
                Assert.Equal(0, await client.GetStream().ReadAsync(new byte[1], Token));
            }
            catch (IOException)
            {
                // Reset instead of closed: as good.
            }
        }

        await MeshUnderTest.Connect(one, two);
    }

    [Fact]
    public async Task A_port_in_use_is_named()
    {
        await using var one = new MeshUnderTest(1);
        PeerConnectionException failure = Assert.Throws<PeerConnectionException>(
            () => new MeshUnderTest(2, bind: one.Address.Address));
        Assert.Contains(one.Address.Address.ToString(), failure.Message, StringComparison.Ordinal);
    }
}
