using System.Collections.Immutable;

namespace Broker.Chaos.Histories.Logs;

/// <summary>
/// What a history says of one value of one key. The properties that return an operation may read from disk; those that
/// only test for one do not.
/// </summary>
/// <param name="id">Counts the key's values in the order in which the history first mentions them.</param>
internal sealed class Entry(EntryTable table, int id)
{
    /// <summary>No offset is known.</summary>
    public const long Nowhere = -1;

    private const int Sent = 1;
    private const int Read = 2;
    private const int Placed = 4;

    public int Id => id;

    public long Value => table.Values[id];

    /// <summary>Where it was found, by the order in which that was told. More than one place is an anomaly.</summary>
    public ImmutableArray<Place> Places => FirstPlace is { } first ? [first, .. LaterPlaces().Reverse()] : [];

    public Place? FirstPlace => !IsPlaced ? null
        : new Place(Offset, this, table.Tellers[id] is >= 0 and var teller ? (int)teller : UsualTeller);

    public bool IsPlaced => Has(Placed);

    public bool IsDuplicate => table.LastDuplicates[id] >= 0;

    public long Offset => table.Offsets[id];

    /// <summary>Somebody wanted to send it, whatever came of that.</summary>
    public bool IsSent => Has(Sent);

    /// <summary>
    /// The completion of the operation that sent it; null where that never ended, or is not in the history.
    /// </summary>
    public Operation? Writer => OperationAt(WriterIndex);

    /// <summary>-1 without a <see cref="Writer"/>.</summary>
    public int WriterIndex => (int)table.Writers[id];

    public OperationKind? WriterKind =>
        table.WriterKinds[id] is >= 0 and var kind ? table.Operations.Kinds[(int)kind] : null;

    /// <summary>The first operation that polled it and was done.</summary>
    public Operation? Reader => !HasReader ? null : OperationAt(table.Readers[id]) ?? Witness;

    public bool HasReader => Has(Read);

    /// <summary>The first operation that polled it, whatever became of that.</summary>
    public Operation? Witness => OperationAt(table.Witnesses[id]);

    public bool HasWitness => table.Witnesses[id] >= 0;

    private int UsualTeller => HasWitness ? (int)table.Witnesses[id] : WriterIndex;

    internal Operation? OperationAt(long index) => index < 0 ? null : table.Operations[(int)index];

    /// <param name="operation">An invocation or a completion from the history.</param>
    internal void SentBy(Operation operation)
    {
        table.Flags[id] |= Sent;
        if (operation.Type != OperationType.Invoke)
            (table.Writers[id], table.WriterKinds[id]) = (operation.Index, operation.Kind!.Id);
    }

    internal void PolledBy(Operation operation, long offset)
    {
        if (HasReader && offset == Offset)
            return;
        if (!HasWitness)
            table.Witnesses[id] = operation.Index;
        FoundAt(offset, operation);
        if (operation.Type != OperationType.Ok || HasReader)
            return;

        table.Flags[id] |= Read;
        if (table.Witnesses[id] != operation.Index)
            table.Readers[id] = operation.Index;
    }

    /// <summary>For a send, only after every poll and writer of the history is known.</summary>
    internal void FoundAt(long offset, Operation teller)
    {
        if (!IsPlaced)
        {
            table.Flags[id] |= Placed;
            table.Offsets[id] = offset;
            if (teller.Index != UsualTeller)
                table.Tellers[id] = teller.Index;
        }
        else if (offset != Offset && !IsAlsoAt(offset))
        {
            table.Duplicates.Add((offset, id, (int)teller.Index, (int)table.LastDuplicates[id]));
            table.LastDuplicates[id] = table.Duplicates.Count - 1;
        }
    }

    private bool Has(int flag) => (table.Flags[id] & flag) != 0;

    private bool IsAlsoAt(long offset) => LaterPlaces().Any(place => place.Offset == offset);

    /// <summary>The latest first.</summary>
    private IEnumerable<Place> LaterPlaces()
    {
        for (int at = (int)table.LastDuplicates[id]; at >= 0; at = table.Duplicates[at].Previous)
            yield return new Place(table.Duplicates[at].Offset, this, table.Duplicates[at].Teller);
    }
}
