using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Timing;

namespace Broker.Server.Routing.Lanes;

/// <summary>
/// The calling end of one lane, from dialing until it closes. Writes beyond the flow control window wait here for
/// earlier responses, and other calls overtake them. Reading pauses while undisposed responses fill a window of the
/// same size. Thread-safe.
/// </summary>
internal sealed class LaneClient(BrokerId peer, IClusterView cluster, long windowBytes, TimeProvider time) : ILaneEnd
{
    private readonly LaneConnection _lane = new(time);
    private readonly Lock _gate = new();
    private readonly Dictionary<long, Pending> _pending = [];
    private readonly Queue<(Pending Pending, ProtocolWriter Request)> _blocked = new();
    private readonly Wake _released = new();
    private long _lastId;
    private long _requestBytes;
    private long _responseBytes;
    private bool _hasEnded;

    public bool IsClosed => _lane.Closed.IsCompleted;

    public void Close() => _lane.Close();

    public async Task RunAsync(Func<Task<IPeerConnection>> dial)
    {
        (ErrorCode error, string message) = (ErrorCode.NetworkException, $"The connection to broker {peer} was lost.");
        bool isOpen = false;
        try
        {
            IPeerConnection connection;
            using (time.CreateTimer(_ => Tick(), null, LaneConnection.TickInterval, LaneConnection.TickInterval))
                connection = await dial();
            isOpen = true;
            Task running = _lane.RunAsync(connection, this);
            await _lane.Closed;
            _released.Set();
            await running;
        }
        catch (Exception failure) when (!isOpen)
        {
            (error, message) = (ErrorCode.LeaderNotAvailable, $"Broker {peer} is unreachable: {failure.Message}");
        }
        finally
        {
            End(error, message);
        }
    }

    /// <summary>Takes ownership of the encoded request.</summary>
    public async Task<RoutedResult> CallAsync(RoutedCall call, ProtocolWriter request)
    {
        Pending pending;
        lock (_gate)
        {
            if (_hasEnded)
            {
                request.Dispose();
                return RoutedResult.Of(call, ErrorCode.LeaderNotAvailable, $"Broker {peer} is unreachable.");
            }

            pending = new Pending(++_lastId, call);
            _pending.Add(pending.Id, pending);
            if (pending.Bytes > 0 && (_blocked.Count > 0 || _requestBytes >= windowBytes))
                _blocked.Enqueue((pending, request));
            else
                Send(pending, request);
        }

        using (call.Caller.Cancellation.Register(() => _lane.Send(PeerFrameKind.Cancel, pending.Id)))
            return await pending.Result.Task;
    }

    async ValueTask ILaneEnd.ReceivedAsync(long call, ReceivedFrame frame)
    {
        RoutedCall? sent = Find(call);
        RoutedResult result = CallCodec.ReadResult(sent?.Kind ?? default, frame.Payload);
        result = sent is null ? result : TransientWire.Decode(sent, result);
        if (Array.Exists(result.Parts, static part => part is PollResult { Records.Length: > 0 }))
            result.Owner = new HeldFrame(this, frame);
        else
            frame.Release();

        Pending? pending = Complete(call);
        if (pending?.Result.TrySetResult(result) != true)
            ((pending?.Call as ReceiveCall)?.Unclaimed ?? (static late => late.Dispose()))(result);
        while (Volatile.Read(ref _responseBytes) >= windowBytes && !IsClosed)
            await _released.WaitAsync();
    }

    /// <summary>Abandons the calls whose partitions have another leader: a deposed one may never respond.</summary>
    public void Tick()
    {
        Pending[] all;
        lock (_gate)
            all = [.. _pending.Values];
        foreach (Pending pending in all.Where(static each => !each.Result.Task.IsCompleted))
        {
            RoutedCall call = pending.Call;
            int moved = call.Partitions.Count(each => HasMoved(call, each.Partition));
            if (moved == 0)
                continue;

            // A session's next receive would overtake the records that this one has locked in the partitions that
            // stay. So only its wait ends. If the peer is dead, the other partitions move too, or the lane closes.
            if (call is ReceiveCall { HoldsLocks: true } receive && moved < call.Partitions.Length)
            {
                if (receive.Limits.Wait > TimeSpan.Zero)
                    _lane.Send(PeerFrameKind.Cancel, pending.Id);
                continue;
            }

            _lane.Send(PeerFrameKind.Cancel, pending.Id);
            pending.Result.TrySetResult(RoutedResult.Of(call, ErrorCode.NetworkException, "The leader changed."));
        }
    }

    private bool HasMoved(RoutedCall call, int partition) =>
        LeaderCalls.LeaderOf(cluster, call.Kind, call.Topic, partition) is var leader
        && leader != peer && leader != BrokerId.None;

    private void Send(Pending pending, ProtocolWriter request)
    {
        _requestBytes += pending.Bytes;
        _lane.Send(PeerFrameKind.Request, pending.Id, request);
    }

    /// <summary>The call stays pending, so that it fails with the lane if its response is malformed.</summary>
    private RoutedCall? Find(long id)
    {
        lock (_gate)
            return _pending.GetValueOrDefault(id)?.Call;
    }

    private Pending? Complete(long id)
    {
        lock (_gate)
        {
            _requestBytes -= _pending.Remove(id, out Pending? done) ? done.Bytes : 0;
            while (_requestBytes < windowBytes && _blocked.TryDequeue(out var next))
                Send(next.Pending, next.Request);
            return done;
        }
    }

    private void End(ErrorCode error, string message)
    {
        _lane.Close();
        Pending[] lost;
        lock (_gate)
        {
            (_hasEnded, lost) = (true, [.. _pending.Values]);
            _pending.Clear();
            while (_blocked.TryDequeue(out var unsent))
                unsent.Request.Dispose();
        }

        foreach (Pending pending in lost)
            pending.Result.TrySetResult(RoutedResult.Of(pending.Call, error, message));
    }

    private sealed class Pending(long id, RoutedCall call)
    {
        public long Id => id;

        public RoutedCall Call => call;

        public int Bytes => call is AppendCall append ? append.Batch.Length : 0;

        public TaskCompletionSource<RoutedResult> Result { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class HeldFrame : IDisposable
    {
        private readonly LaneClient _client;
        private readonly ReceivedFrame _frame;

        public HeldFrame(LaneClient client, ReceivedFrame frame)
        {
            (_client, _frame) = (client, frame);
            Interlocked.Add(ref client._responseBytes, frame.Buffer.Capacity);
        }

        public void Dispose()
        {
            Interlocked.Add(ref _client._responseBytes, -_frame.Buffer.Capacity);
            _frame.Release();
            _client._released.Set();
        }
    }
}
