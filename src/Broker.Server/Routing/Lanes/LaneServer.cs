using System.Collections.Concurrent;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;

namespace Broker.Server.Routing.Lanes;

/// <summary>
/// The serving end of one lane. It starts calls in the order of their arrival, and responds to each as it completes.
/// The end of the lane ends its waits and releases the locks of its sessions.
/// </summary>
internal sealed class LaneServer(BrokerId self, LocalCalls local, EntryChecks own, TimeProvider time) : ILaneEnd
{
    private const int MaxCalls = 50_000;

    private readonly LaneConnection _lane = new(time);
    private readonly SessionLocks _locks = local.NewLocks();
    private readonly ConcurrentDictionary<long, CancellationTokenSource> _waits = [];
    private int _calls;

    public async Task RunAsync(IPeerConnection connection, CancellationToken stopping)
    {
        try
        {
            using (stopping.Register(_lane.Close))
                await _lane.RunAsync(connection, this);
        }
        finally
        {
            foreach ((_, CancellationTokenSource wait) in _waits.ToArray().OrderBy(static each => each.Key))
                wait.Cancel();
            _locks.Close();
        }
    }

    ValueTask ILaneEnd.ReceivedAsync(long call, ReceivedFrame frame)
    {
        if (frame.Kind == PeerFrameKind.Request)
        {
            RoutedCall request = CallCodec.ReadCall(frame, out EntryChecks checks);
            _ = RespondAsync(call, request, checks, frame);
            return default;
        }

        if (frame.Kind == PeerFrameKind.Cancel)
            _waits.GetValueOrDefault(call)?.Cancel();
        frame.Release();
        return default;
    }

    private async Task RespondAsync(long id, RoutedCall call, EntryChecks checks, ReceivedFrame frame)
    {
        if (call is ReadCall or ReceiveCall)
            call = call with { Caller = call.Caller with { Cancellation = (_waits[id] = new()).Token } };
        bool isBusy = Interlocked.Increment(ref _calls) > MaxCalls && call is not ReleaseLocksCall;
        bool needsLogin = own.Authenticates && !checks.Authenticates && call is not DeadLettersCall;
        RoutedResult result = isBusy
                ? RoutedResult.Of(call, ErrorCode.LeaderNotAvailable, $"Broker {self} has too many routed calls.")
            : needsLogin && call.Caller.Principal == Principal.Anonymous
                ? RoutedResult.Of(call, ErrorCode.BrokerNotAvailable, $"Broker {self} requires authentication.")
            : await local.RunAsync(call, _locks);
        frame.Release();
        _waits.TryRemove(id, out _);
        Interlocked.Decrement(ref _calls);
        _lane.Send(PeerFrameKind.Response, id, CallCodec.Write(TransientWire.Encode(call, result)));
    }
}
