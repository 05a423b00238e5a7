using System.Buffers.Binary;
using Broker.Interleaving;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Tests.Network;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class NetworkRaceTests
{
    [Fact]
    public void Request_memory_stays_within_its_limit_and_serves_all() => Interleavings.Explore(ContentionAsync);

    [Fact]
    public void A_connection_closed_as_it_is_granted_memory_leaks_none() => Interleavings.Explore(async run =>
    {
        var memory = new RequestMemory(100, new Deadlines(run.Time));
        RequestAccount holder = new(memory, () => { }), waiter = new(memory, () => { });
        Assert.True(await holder.TakeAsync(100));
        Task others = run.Together(() => holder.Give(100), waiter.Close);
        if (await waiter.TakeAsync(60))
            waiter.Give(60);
        await others;
        Assert.Equal(0, memory.Used);
    });

    [Fact]
    public void The_longest_throttle_mutes_the_connection() => Interleavings.Explore(async run =>
    {
        var mute = new ConnectionMute();
        await run.Together(
            () => mute.Extend(TimeSpan.FromSeconds(9), run.Time), () => mute.Extend(TimeSpan.FromSeconds(1), run.Time));
        Assert.Equal(9000, mute.RemainingMs);
    });

    [Theory]
    [InlineData("disconnect")]
    [InlineData("stop")]
    [InlineData("cut off")]
    [InlineData("timeout")]
    public void A_connection_responds_in_order_and_frees_its_memory(string end) => Interleavings.Explore(async run =>
    {
        var dispatcher = new ScriptedDispatcher();
        var resources = new ClientResources(
            LeaderBench.Options, dispatcher, run.Time, new Deadlines(run.Time), NullLogger.Instance);
        int[] ids = [1, 2, 3];
        var client = new PipeliningClient([.. ids.SelectMany(id => Requests.Of(ScriptedDispatcher.Overlapping, id))]);
        using (ClientConnection connection = resources.Connect(client, "client"))
        {
            Array.ForEach(ids, id => run.Start(() => dispatcher.Finish(id)));
            Action ending = end switch
            {
                "disconnect" => () => client.Disconnected.TrySetResult(0),
                "stop" => connection.Stop,
                "cut off" => () => connection.CutOff("test"),
                _ => () => run.Time.Advance(TimeSpan.FromDays(1)),
            };
            Task running = connection.RunAsync();
            _ = run.Start(ending);
            await running;
        }

        Assert.Equal(end is "disconnect" or "stop" ? ids : ids[..client.Responses.Count], client.Responses);
        Assert.Equal(0, resources.RequestMemory.Used);
    }, seeds: 100);

    internal static async Task ContentionAsync(Run run)
    {
        var memory = new RequestMemory(100, new Deadlines(run.Time));
        int holders = 0;
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => run.Start(async () =>
        {
            var account = new RequestAccount(memory, () => { });
            for (int i = 0; i < 2; i++)
            {
                Assert.True(await account.TakeAsync(60));
                Assert.Equal(1, Interlocked.Increment(ref holders));
                Interlocked.Decrement(ref holders);
                account.Give(60);
            }
        })));
        Assert.Equal(0, memory.Used);
    }

    private sealed class PipeliningClient(byte[] requests) : IClientTransport
    {
        private bool _hasSent;
        private bool _isAborted;

        public TaskCompletionSource<int> Disconnected { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<int> Responses { get; } = [];

        public string RemoteAddress => "127.0.0.1";

        public async ValueTask<int> ReceiveAsync(Memory<byte> into)
        {
            if (_hasSent)
                return await Disconnected.Task;

            _hasSent = true;
            requests.CopyTo(into);
            return requests.Length;
        }

        public async ValueTask SendAsync(List<ArraySegment<byte>> segments)
        {
            await Task.Yield();
            if (_isAborted)
                throw new ClientLostException("aborted");

            // A response is its length, its correlation id and an empty array.
            foreach (byte[] response in segments.SelectMany(segment => segment).Chunk(12))
                Responses.Add(BinaryPrimitives.ReadInt32BigEndian(response.AsSpan(4)));
        }

        public void AcknowledgeNow()
        {
        }

        public void BeginLast()
        {
        }

        public void Abort()
        {
            _isAborted = true;
            Disconnected.TrySetResult(0);
        }

        public void Dispose() => Abort();
    }
}
