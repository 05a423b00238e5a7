using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>The configs of topics and groups, and client quotas.</summary>
internal sealed class Configs(Session session, Topics topics)
{
    public const sbyte Topic = 2;
    public const sbyte Broker = 4;
    public const sbyte Group = 32;

    /// <summary>The steps write old timestamps, which must neither expire nor make a segment roll.</summary>
    public static readonly (string Key, string Value)[] Timeless =
        [("retention.ms", "-1"), ("segment.ms", $"{1L << 50}")];

    private static readonly Dictionary<string, string?[]> TopicValues = new()
    {
        ["cleanup.policy"] = ["compact", "delete", "compact,delete", "delete, compact", "shred"],
        ["compression.type"] = ["gzip", "uncompressed", "producer", "zstd", "GZIP", "zip"],
        ["max.message.bytes"] = ["300", "2000", "0", "-1", "1.5"],
        ["message.timestamp.type"] = ["LogAppendTime", "CreateTime", "logappendtime"],
        ["retention.bytes"] = ["-1", "9223372036854775807", " 1000000 ", "9223372036854775808", null],
        ["min.cleanable.dirty.ratio"] = ["0.25", "1", "1.01", "1e-1", ""],
        ["delete.retention.ms"] = ["0", "86400000", "-1", "+5"],
        ["preallocate"] = ["false", "FALSE", "no"],
        ["no.such.config"] = ["1"],
    };

    private static readonly Dictionary<string, string?[]> GroupValues = new()
    {
        ["consumer.session.timeout.ms"] = ["50000", "60000", "0", "soon"],
        ["share.auto.offset.reset"] = ["earliest", "latest", "by_duration:PT1H", "by_duration:1h", "none"],
        ["share.isolation.level"] = ["read_committed", "read_uncommitted", "serializable"],
        ["streams.num.standby.replicas"] = ["1", "-1", "99"],
        ["no.such.config"] = ["1"],
    };

    private Dice Dice => session.Dice;

    public static (string Key, string? Value) OfTopic(Dice dice) => Pick(dice, TopicValues);

    public Task DescribeAsync()
    {
        (sbyte type, string name, var values) = AnyResource();
        DescribeConfigsRequest request = new()
        {
            Resources = { new() { ResourceType = type, ResourceName = name } },
        };
        request.Resources[0].ConfigurationKeys = [.. Dice.Some([.. values.Keys])];
        return session.SendAsync(request);
    }

    public async Task ReplaceAsync()
    {
        (sbyte type, string name, var values) = AnyResource();
        AlterConfigsRequest request = new() { ValidateOnly = Dice.Chance(15) };
        request.Resources.Add(new() { ResourceType = type, ResourceName = name });
        (string key, string? value) = Pick(Dice, values);
        request.Resources[0].Configs.Add(new() { Name = key, Value = value });
        foreach ((string other, string fixedValue) in type == Topic ? Timeless : [])
            request.Resources[0].Configs.Add(new() { Name = other, Value = fixedValue });
        await session.SendAsync(request);
        await ReadBackAsync(type, name, [key]);
    }

    public async Task AlterAsync()
    {
        (sbyte type, string name, var values) = AnyResource();
        IncrementalAlterConfigsRequest request = new() { ValidateOnly = Dice.Chance(15) };
        request.Resources.Add(new() { ResourceType = type, ResourceName = name });
        for (int left = Dice.Mostly(1, 2); left > 0; left--)
        {
            (string key, string? value) = Pick(Dice, values);
            sbyte operation = Dice.Pick<sbyte>(0, 0, 0, 0, 1, 2, 3);
            request.Resources[0].Configs.Add(new() { Name = key, Value = value, ConfigOperation = operation });
        }

        await session.SendAsync(request);
        await ReadBackAsync(type, name, request.Resources[0].Configs.Select(each => each.Name).Distinct());
    }

    public Task ListAsync()
    {
        short version = session.Version(Protocol.ApiKey.ListConfigResources);
        ListConfigResourcesRequest request = new();
        request.ResourceTypes.AddRange(version > 0 ? Dice.Some<sbyte>(Topic, Group, Group, 99) : []);
        return session.SendAsync(request, version: version);
    }

    public async Task QuotaAsync()
    {
        // No request has this client id, so nothing is throttled.
        string client = session.Prefix + "quota";
        AlterClientQuotasRequest change = new() { ValidateOnly = Dice.Chance(15) };
        var entry = change.Entries.Add();
        entry.Entity.Add(new() { EntityType = Dice.Mostly("client-id", "team", "ip"), EntityName = client });
        foreach (string key in Dice.Some("producer_byte_rate", "consumer_byte_rate", "request_percentage", "speed"))
            entry.Ops.Add(new() { Key = key, Value = Dice.Mostly(1_000, 0, -1, 1.5), Remove = Dice.Chance(25) });
        await session.SendAsync(change);
        await topics.SettleAsync();
        DescribeClientQuotasRequest request = new() { Strict = Dice.Chance(50) };
        request.Components.Add(new() { EntityType = Dice.Mostly("client-id", "user", "team"), Match = client });
        await session.SendAsync(request);
        foreach (var operation in entry.Ops)
            operation.Remove = true;
        await session.QueryAsync(change);
    }

    private static (string Key, string? Value) Pick(Dice dice, Dictionary<string, string?[]> values)
    {
        string key = dice.Pick([.. values.Keys]);
        return (key, dice.Pick(values[key]));
    }

    private (sbyte Type, string Name, Dictionary<string, string?[]> Values) AnyResource() =>
        Dice.Chance(70) ? (Topic, topics.Any(), TopicValues) : (Group, session.Group("g").Key, GroupValues);

    private async Task ReadBackAsync(sbyte type, string name, IEnumerable<string> keys)
    {
        await topics.SettleAsync();
        DescribeConfigsRequest request = new()
        {
            Resources = { new() { ResourceType = type, ResourceName = name, ConfigurationKeys = [.. keys] } },
        };
        await session.SendAsync(request);
    }
}
