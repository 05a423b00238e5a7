using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Histories.Logs;

/// <summary>
/// The entries of one key as columns, indexed by the id of the value. Operations are their indexes, or -1. An
/// <see cref="Entry"/> is a view of one row.
/// </summary>
internal sealed class EntryTable(OperationList operations)
{
    public OperationList Operations => operations;

    public ValueTable Values { get; } = new();

    public PackedLongs Flags { get; } = new(missing: 0);

    public PackedLongs Writers { get; } = new();

    public PackedLongs WriterKinds { get; } = new();

    public PackedLongs Witnesses { get; } = new();

    /// <summary>Set only where the reader is not the witness.</summary>
    public PackedLongs Readers { get; } = new();

    /// <summary>Of the first place.</summary>
    public PackedLongs Offsets { get; } = new();

    /// <summary>Of the first place. Set only where it is neither the witness nor, without one, the writer.</summary>
    public PackedLongs Tellers { get; } = new();

    /// <summary>The entry's latest element of <see cref="Duplicates"/>.</summary>
    public PackedLongs LastDuplicates { get; } = new();

    /// <summary>Every place that is not the first of its entry, with the entry's previous element.</summary>
    public List<(long Offset, int Entry, int Teller, int Previous)> Duplicates { get; } = [];

    /// <summary>Adds the value if it is new.</summary>
    public Entry EntryOf(long value) => new(this, Values.Add(value));
}
