namespace Broker.MetadataQuorum;

/// <summary>The effect of a committed entry on the image.</summary>
internal enum EntryEffect
{
    Applied = 0,

    /// <summary>The entry conflicts with an earlier one, and changed nothing.</summary>
    Contradicts = 1,

    /// <summary>The image already includes this index, so the entry's original effect is unknown.</summary>
    Known = 2,
}
