using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// A topic that is, or was, copied from another cluster with its offsets (docs/design/administration.md). Until its
/// cutover it accepts only the copy's writes, and deletes only what the source has deleted.
/// </summary>
/// <param name="SourceCluster">The source's cluster id.</param>
/// <param name="SourceTopic">The topic's id there.</param>
/// <param name="Owner">A random number that identifies the only run of the copy that may write. Never 0.</param>
/// <param name="NeedsKeyCheck">The copy has passed a gap, in which compaction may have removed a tombstone.</param>
/// <param name="CutoverEnd">The sum of the partitions' end offsets at the cutover; null before it.</param>
[MessagePackObject]
internal sealed record TopicCopyState(
    [property: Key(0)] string SourceCluster, [property: Key(1)] TopicId SourceTopic, [property: Key(2)] long Owner,
    [property: Key(3)] bool NeedsKeyCheck = false, [property: Key(4)] long? CutoverEnd = null);
