namespace Broker.Storage;

/// <summary>
/// A compacted segment that is written and flushed under a temporary name, which recovery ignores. The caller that
/// receives it owns it until it is adopted or discarded.
/// </summary>
internal sealed class CompactedSegment
{
    /// <summary>The suffix of the temporary name.</summary>
    internal const string Unfinished = ".new";

    internal CompactedSegment(Segment segment, IReadOnlyList<Segment> sources)
    {
        Segment = segment;
        Sources = sources;
    }

    internal Segment Segment { get; }

    /// <summary>The adjacent segments that it replaces, in log order.</summary>
    internal IReadOnlyList<Segment> Sources { get; }

    /// <summary>Set for a split: the file is a copy of the end of its one source, which is cut to this.</summary>
    internal Segment? Head { get; init; }

    internal string UnfinishedPath => Segment.Path + Unfinished;
}
