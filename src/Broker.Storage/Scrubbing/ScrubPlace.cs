namespace Broker.Storage;

/// <summary>The progress of one scrub pass over one log. One caller at a time; it holds no open file.</summary>
internal sealed class ScrubPlace
{
    /// <summary>Nothing is left to be read in this pass.</summary>
    public bool IsAtEnd { get; internal set; }

    /// <summary>The current segment; null before the first step.</summary>
    internal Segment? Segment { get; set; }

    /// <summary>Its first frame that is not verified yet.</summary>
    internal IndexRecord At { get; set; }

    /// <summary>The log's truncation count for this position. A later truncation may move frame boundaries.</summary>
    internal int Truncations { get; set; }
}
