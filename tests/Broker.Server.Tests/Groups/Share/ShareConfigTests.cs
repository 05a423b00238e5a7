using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Handlers;
using Xunit;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Groups.Share;

public sealed class ShareConfigTests
{
    [Theory]
    [InlineData("by_duration:PT1H", 3_600)]
    [InlineData("by_duration:p1dt1m1s", 86_461)]
    [InlineData("by_duration:P1M", null)]
    [InlineData("by_duration:-PT1H", null)]
    [InlineData("by_duration:1h", null)]
    [InlineData("by_duration:", null)]
    [InlineData("by_duration:P99999999999D", null)]
    public void Reset_durations_are_iso_8601(string text, int? seconds) =>
        Assert.Equal(seconds, (int?)ShareConfigTable.ResetDurationOf(text)?.TotalSeconds);

    [Fact]
    public void Group_configs_override_the_defaults_within_the_current_bounds()
    {
        using var bench = new HandlerBench(
            "--group.share.max.delivery.count.limit=7", "--group.share.record.lock.duration.ms=2000");
        bench.Cluster.Apply(new GroupConfigsChanged("g", ClusterImage.Empty.ConfigsOfGroup("g")
            .Add(ShareConfigTable.DeliveryCountLimit, "9").Add(ShareConfigTable.RetryBackoffMs, "600000")));

        Assert.Equal(
            new QueueRules
            {
                DeliveryCountLimit = 7,
                LockDuration = TimeSpan.FromSeconds(2),
                RetryBackoff = TimeSpan.FromMinutes(10),
                MaxRetryBackoff = TimeSpan.FromMinutes(10),
            },
            bench.Services.Options.Groups.Share.For("g", bench.Cluster.Image));
    }

    [Theory]
    [InlineData(ShareConfigTable.LockDurationMs, " 99", ErrorCode.InvalidConfig)]
    [InlineData(ShareConfigTable.DeliveryCountLimit, "+101", ErrorCode.InvalidConfig)]
    [InlineData(ShareConfigTable.DeadLetterTopic, "missing", ErrorCode.InvalidConfig)]
    [InlineData(ShareConfigTable.DeadLetterTopic, " payroll ", ErrorCode.TopicAuthorizationFailed)]
    [InlineData(ShareConfigTable.DeadLetterTopic, "hidden", ErrorCode.TopicAuthorizationFailed)]
    public async Task Bounds_and_dead_letter_acls_are_enforced(string name, string value, ErrorCode expected)
    {
        using var bench = new HandlerBench(AuthorizerOn);
        bench.Cluster.AddTopic("payroll", 1);
        Grant(bench, OnGroup(AclOperation.All), OnTopic(AclOperation.Write, "missing"));

        Assert.Equal([expected], (await SendAsync(bench, Set(name, value), 1)).Errors);
    }

    private static IncrementalAlterConfigsRequest Set(string name, string value) => new()
    {
        Resources =
        {
            new() { ResourceType = 32, ResourceName = Name, Configs = { new() { Name = name, Value = value } } },
        },
    };
}
