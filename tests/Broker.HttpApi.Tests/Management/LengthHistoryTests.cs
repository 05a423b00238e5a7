using Broker.HttpApi.Management;
using Broker.Model;

namespace Broker.HttpApi.Tests.Management;

public sealed class LengthHistoryTests
{
    private static readonly TopicId Jobs = new(Guid.NewGuid());
    private static readonly TopicId Other = new(Guid.NewGuid());

    private readonly LengthHistory _history = new(capacity: 3);

    [Fact]
    public void Frequent_requests_store_few_samples_and_compare_only_distant_ones()
    {
        Assert.Equal([0], Add(Jobs, 0));
        Assert.Equal([999], Add(Jobs, 999));
        Assert.Equal([4999, 0], Add(Jobs, 4999));
        Assert.Equal([5000, 0], Add(Jobs, 5000));
        Assert.Equal([6000, 5000, 0], Add(Jobs, 6000));
        Assert.Equal([6000], Add(Other, 6000));
    }

    [Fact]
    public void The_oldest_samples_are_dropped_at_the_capacity_and_after_an_hour()
    {
        Add(Jobs, 0);
        Add(Jobs, 10_000);
        Add(Other, 20_000);
        Add(Other, 30_000);

        Assert.Equal([11_000, 10_000], Add(Jobs, 11_000));
        Assert.Equal([3_625_000, 30_000], Add(Other, 3_625_000));
    }

    private long[] Add(TopicId queue, long time) => [.. _history.Add(queue, new(time, 0, 0)).Select(each => each.Time)];
}
