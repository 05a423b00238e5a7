using Broker.Replication;
using Broker.Server.Routing.Lanes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Routing.Lanes;

public sealed class LaneConnectionTests
{
    [Fact]
    public async Task A_lane_closes_after_five_silent_seconds_of_which_a_local_stall_is_one_tick()
    {
        var time = new FakeTimeProvider();
        var lane = new LaneConnection(time);
        var peer = new SilentPeer();
        Task running = lane.RunAsync(peer, peer);

        // The timer's callbacks run in a burst, as they do after the thread pool was starved.
        time.Advance(TimeSpan.FromMinutes(1));
        int ticks = 0;
        for (; ticks < 100 && !lane.Closed.IsCompleted; ticks++)
            time.Advance(LaneConnection.TickInterval);

        Assert.Equal(TimeSpan.FromSeconds(5), ticks * LaneConnection.TickInterval);
        await running;
    }

    private sealed class SilentPeer : IPeerConnection, ILaneEnd
    {
        private readonly TaskCompletionSource<ReceivedFrame?> _end = new();

        public string Remote => "peer";

        public ValueTask SendAsync(IReadOnlyList<PeerFrame> frames, CancellationToken token) => default;

        public ValueTask<ReceivedFrame?> ReceiveAsync(int maxLength, CancellationToken token) => new(_end.Task);

        public ValueTask ReceivedAsync(long call, ReceivedFrame frame) => throw new NotSupportedException();

        public Stream DetachStream() => throw new NotSupportedException();

        public ValueTask DisposeAsync()
        {
            _end.TrySetResult(null);
            return default;
        }
    }
}
