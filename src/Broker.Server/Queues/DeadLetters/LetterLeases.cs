using Broker.Model;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// The dead letters that redrives are copying, in the partitions that this broker leads. A lease covers the time from
/// the check that a letter is waiting until it is marked. It is only in memory, so a change of leader ends it.
/// Each broker runs only a few redrives at a time, which limits the list. Thread-safe.
/// </summary>
internal sealed class LetterLeases(TimeProvider time)
{
    /// <summary>Ends the lease of a redrive whose broker has failed.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly List<Entry> _leases = [];

    /// <summary>Takes, renews or releases the one lease of the request's holder.</summary>
    public LetterReport Serve(PartitionId partition, LetterRequest request)
    {
        lock (_gate)
        {
            _leases.RemoveAll(each => each.Holder == request.Holder || time.GetElapsedTime(each.Taken) >= Duration);
            if (request is not { Action: LetterAction.Lease or LetterAction.SharedLease, Ranges: [var range] })
                return new(0, []);

            Entry wanted =
                new(partition, range, request.Holder, request.Action == LetterAction.SharedLease, time.GetTimestamp());
            bool isHeld = _leases.Exists(wanted.ConflictsWith);
            if (!isHeld)
                _leases.Add(wanted);
            return new(0, [], isHeld);
        }
    }

    private sealed record Entry(PartitionId Partition, LetterRange Range, Guid Holder, bool IsShared, long Taken)
    {
        public bool ConflictsWith(Entry other) => Partition == other.Partition && !(IsShared && other.IsShared)
            && Range.First < other.Range.End && other.Range.First < Range.End;
    }
}
