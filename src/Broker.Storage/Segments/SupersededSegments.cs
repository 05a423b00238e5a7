using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Finds the segments that a compacted segment has replaced. They remain after a crash between the rename of the
/// compacted segment and their deletion.
/// </summary>
internal static class SupersededSegments
{
    /// <param name="headers">Each file's header. An unreadable one is null, and replaces no other segment.</param>
    public static HashSet<string> Among(IReadOnlyList<(string Name, SegmentHeader? Header)> headers)
    {
        HashSet<string> found = new(StringComparer.Ordinal);
        foreach ((string by, SegmentHeader? header) in headers)
        {
            if (header?.Cleaned is not { } cleaned)
                continue;
            foreach ((string name, _) in headers)
            {
                Segment.TryParseName(name, out LogIndex first, out int generation);
                if (name != by && generation < cleaned.Generation
                    && first >= header.FirstIndex && first <= cleaned.LastIndex)
                {
                    found.Add(name);
                }
            }
        }

        return found;
    }
}
