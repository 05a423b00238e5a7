namespace Broker.Chaos.Harness.Soak.Resources;

/// <summary>
/// How one broker's use of a resource developed. The first quarter of the time is warm-up, and the rest has three
/// parts. Use grows if the lower quartile of the last part exceeds the upper quartile of the first by more than the
/// tolerance. Bursts and cycles widen the quartiles, but only a leak raises the low values above the earlier high ones.
/// </summary>
internal sealed record Trend(Resource Resource, int Broker, TimeSpan Length, Trend.Part First, Trend.Part Last)
{
    /// <summary>In a shorter time, caches, pools and the journal are still filling.</summary>
    public static readonly TimeSpan Shortest = TimeSpan.FromMinutes(8);

    public bool IsChecked => Length >= Shortest;

    public bool Grows => IsChecked && Last.Low - First.High > Resource.Tolerance;

    /// <summary>One for each resource and broker; for a resource that a restart frees, one for each process.</summary>
    /// <param name="samples">In the order of their times.</param>
    public static IEnumerable<Trend> Of(IReadOnlyList<ResourceSample> samples) =>
        from resource in Resource.All
        from series in samples.Where(resource.IsIn)
            .GroupBy(sample => (sample.Broker, resource.SurvivesRestarts ? 0 : sample.Process))
        let start = series.First().Time
        let length = series.Last().Time - start
        let first = Part.Of(series, resource, start + (length / 4), start + (length / 2))
        let last = Part.Of(series, resource, start + (length * 3 / 4), start + length)
        where first is not null && last is not null
        select new Trend(resource, series.Key.Broker, length, first, last);

    /// <summary>The quartiles of a period.</summary>
    internal sealed record Part(long Low, long Median, long High)
    {
        public static Part? Of(IEnumerable<ResourceSample> samples, Resource resource, TimeSpan from, TimeSpan to)
        {
            long[] sorted = [.. samples.Where(at => at.Time >= from && at.Time <= to).Select(resource.Of).Order()];
            int count = sorted.Length;
            return count == 0 ? null : new Part(sorted[count / 4], sorted[count / 2], sorted[count * 3 / 4]);
        }
    }
}
