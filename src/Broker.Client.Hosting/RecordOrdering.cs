namespace Broker.Client.Hosting;

/// <summary>Which records are processed one at a time, in offset order.</summary>
public enum RecordOrdering
{
    /// <summary>Records of one partition with the same key bytes. Records without a key are unordered.</summary>
    Key,

    /// <summary>All records of one partition.</summary>
    Partition,

    /// <summary>Any records may be processed in parallel.</summary>
    None,
}
