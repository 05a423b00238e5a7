using Broker.Model;
using Broker.Protocol;
using Broker.Server.Transactions.Log;
using Broker.Server.Transactions.Rules;

namespace Broker.Server.Transactions;

// Completes decided transactions. The fact that the markers are written need not be durable, since a successor sends
// them again, so it takes effect in memory. For a busy producer, the next record then replaces the Complete record.
internal sealed partial class TransactionCoordinator
{
    /// <summary>How long a deferred state stays unwritten, and so how long a reservation lasts.</summary>
    internal static readonly TimeSpan DeferredWriteDelay = TimeSpan.FromMilliseconds(50);

    private readonly SortedDictionary<string, DeferredState> _deferred = new(StringComparer.Ordinal);
    private readonly HashSet<string> _writingDeferred = new(StringComparer.Ordinal);

    // The transaction whose markers this coordinator is writing or has written.
    private readonly Dictionary<string, (long Number, bool IsCommit, bool IsDone)> _markers =
        new(StringComparer.Ordinal);

    /// <summary>The state that decisions start from.</summary>
    private TransactionState? Current(string id) => _deferred.GetValueOrDefault(id)?.State ?? _table.Find(id);

    private TransactionState Defer(TransactionState state)
    {
        if (_deferred.TryGetValue(state.Id, out DeferredState? deferred))
            deferred.State = state;
        else
            _deferred.Add(state.Id, new DeferredState(state, _partition.Guarded<DeferredState>(WriteDeferred)));
        return state;
    }

    private void DropDeferred(string id)
    {
        if (_deferred.Remove(id, out DeferredState? deferred))
            _resources.Deadlines.Remove(deferred);
    }

    private void WriteDeferred(DeferredState deferred)
    {
        lock (_gate)
        {
            string id = deferred.State.Id;
            if (_deferred.GetValueOrDefault(id) != deferred)
                return;

            deferred.IsArmed = false;
            if (_underway.Contains(id) || !_partition.IsAttached)
            {
                Follow(id);
                return;
            }

            _writingDeferred.Add(id);
            Write(new TransactionRecord(id, deferred.State), _ => { });
        }
    }

    /// <summary>Starts the markers that the state needs, or records their completion. Returns the new state.</summary>
    private TransactionState? FollowMarkers(string id)
    {
        TransactionState? state = Current(id);
        bool isFree = !_underway.Contains(id);
        if (state?.FindEnding() is not { } ending)
        {
            if (!_deferred.ContainsKey(id))
                _markers.Remove(id);
        }
        else if (_markers.TryGetValue(id, out var markers) && markers.Number == ending.Number)
        {
            if (markers.IsDone)
                state = Defer(TransactionRules.Ended(state, Now));
        }
        else if (isFree)
        {
            _markers[id] = (ending.Number, ending.IsCommit, false);
            _ = _partition.GuardAsync(WriteMarkersAsync(ending, _term, _led.Token));
        }

        if (isFree && _deferred.TryGetValue(id, out DeferredState? deferred) && !deferred.IsArmed)
        {
            deferred.IsArmed = true;
            _resources.Deadlines.Add(deferred, _resources.Deadlines.After(DeferredWriteDelay));
        }

        return state;
    }

    private async Task WriteMarkersAsync(TransactionState ending, Term term, CancellationToken led)
    {
        try
        {
            await _resources.Markers.EndAsync(ending, term, IsSingleUse(ending.Id, ending) ? LeadsAsync : null, led);
        }
        catch (OperationCanceledException) when (led.IsCancellationRequested)
        {
            // The next coordinator sends them again.
            return;
        }

        lock (_gate)
        {
            if (_term != term)
                return;
            _markers[ending.Id] = (ending.Number, ending.IsCommit, true);
            _partition.Guard(id => Follow(id), ending.Id);
        }

        async Task<bool> LeadsAsync() =>
            _partition.IsAttached && await ConfirmAsync() == ErrorCode.None && !led.IsCancellationRequested;
    }
}
