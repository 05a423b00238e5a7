namespace Broker.Storage.Inspection;

/// <summary>
/// The last record of each key, which is what a consumer of a compacted log ends up with. The caller implements it,
/// since Storage does not parse entries.
/// </summary>
internal interface IKeyedView
{
    /// <summary>Adds a data entry, in log order. The entry is valid only during the call.</summary>
    void Take(in LogEntry entry);

    /// <summary>Describes a difference from another replica's view; null if they are equal.</summary>
    string? DifferenceFrom(IKeyedView other);
}
