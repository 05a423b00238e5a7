namespace Broker.Chaos.Disks;

/// <summary>What a broker's data directory holds of its partitions, while the broker does not run.</summary>
internal static class ReplicaFiles
{
    /// <summary>A segment of a replica that has written something; null where there is none.</summary>
    public static string? AnySegment(string data, Random dice)
    {
        string[] segments = Segments(data);
        return segments.Length == 0 ? null : segments[dice.Next(segments.Length)];
    }

    /// <summary>All segments that are not empty, by partition and then in log order.</summary>
    public static string[] Segments(string data)
    {
        string topics = Path.Combine(data, "topics");
        return !Directory.Exists(topics) ? [] :
        [
            .. Directory.GetFiles(topics, "*.log", SearchOption.AllDirectories)
                .Where(file => !file.Contains("/damaged/", StringComparison.Ordinal) && new FileInfo(file).Length > 0)
                .Order(StringComparer.Ordinal),
        ];
    }

    public static string CutOff(string file, Random dice)
    {
        using FileStream stream = new(file, FileMode.Open);
        long before = stream.Length;
        stream.SetLength(dice.NextInt64(before));
        return $"{stream.Length} of {before} bytes are left of {file}";
    }
}
