using Broker.Metadata;
using Broker.Server.Admin.Restoring;
using Broker.Server.Configuration;
using Broker.Server.Services;
using Xunit;

namespace Broker.Server.Tests.Admin.Restoring;

/// <summary>The brokers have their built-in default of 5 deliveries, and allow up to 100.</summary>
public sealed class RestoredDeliveryLimitTests
{
    private const string Key = ShareConfigTable.DeliveryCountLimit;

    [Theory]
    [InlineData(3, null, null)]
    [InlineData(5, null, null)]
    [InlineData(50, null, "50")]
    [InlineData(5, "2", "5")]
    [InlineData(500, null, "500")]
    public void The_old_limit_is_set_if_a_lower_one_would_apply(int limit, string? ofGroup, string? expected) =>
        Assert.Equal(expected, Keep(limit, ofGroup, hasDeadLetters: true));

    [Fact]
    public void A_limit_beyond_the_maximum_refuses_a_queue_without_dead_letters() => Assert.Contains(
        "group.share.max.delivery.count.limit",
        Assert.Throws<AdminException>(() => Keep(500, null, hasDeadLetters: false)).Message);

    private static string? Keep(int limit, string? ofGroup, bool hasDeadLetters)
    {
        Dictionary<string, string?> configs = [];
        Dictionary<string, string> existing = ofGroup is null ? [] : new() { [Key] = ofGroup };
        ShareGroupOptions current = new() { Bounds = [new(Key, 1, 100)] };
        RestoredDeliveryLimit.Keep("jobs", limit, configs, existing, current, hasDeadLetters, []);
        return configs.GetValueOrDefault(Key);
    }
}
