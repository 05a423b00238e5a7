using Broker.Model;

namespace Broker.Storage;

/// <summary>The result of recovering a log.</summary>
internal sealed record RecoveryReport
{
    public required LogIndex FirstIndex { get; init; }

    public required LogIndex LastIndex { get; init; }

    public required int Segments { get; init; }

    /// <summary>Entries that were read and verified; those below the last durable point are not.</summary>
    public required long EntriesScanned { get; init; }

    public required long BytesScanned { get; init; }

    /// <summary>Incomplete or corrupt bytes that were cut off beyond the last flush mark.</summary>
    public required long TornBytes { get; init; }

    /// <summary>This recovery or an earlier one cut or missed entries that may have been acknowledged.</summary>
    public bool HasUncertainTail { get; init; }

    /// <summary>The highest index that an uncertain tail can have reached; null if unknown.</summary>
    public LogIndex? TailBound { get; init; }

    public required LogDamage? Damage { get; init; }

    /// <summary>
    /// No corruption: the replica was reassigned away and back, and abstains because its log was deleted.
    /// </summary>
    public required bool ComesBack { get; init; }

    /// <summary>The corruption was reported before, and a snapshot has replaced that part of the log since.</summary>
    internal bool IsDamageReplaced { get; init; }

    /// <summary>Files that were moved or copied to damaged/, by name.</summary>
    public required IReadOnlyList<string> SetAside { get; init; }
}
