using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

/// <summary>The config APIs in one line each.</summary>
internal static class ConfigRequests
{
    public const sbyte OfTopic = 2;
    public const sbyte OfBroker = 4;
    public const sbyte OfLogger = 8;
    public const sbyte OfGroup = 32;

    /// <param name="changes">"key=value" sets a config and "key" deletes it.</param>
    public static async Task<ErrorCode> TryAlterAsync(
        this KafkaClient client, sbyte type, string name, params string[] changes)
    {
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = { new() { ResourceType = type, ResourceName = name } },
        };
        foreach (string[] change in changes.Select(change => change.Split('=')))
        {
            IncrementalAlterConfigsRequest.AlterableConfig config = request.Resources[0].Configs.Add();
            (config.Name, config.Value) = (change[0], change.ElementAtOrDefault(1));
            config.ConfigOperation = (sbyte)(config.Value is null ? 1 : 0);
        }

        return (await client.AskAsync(request, 1)).Responses[0].ErrorCode;
    }

    public static async Task AlterAsync(this KafkaClient client, sbyte type, string name, params string[] changes) =>
        Assert.Equal(ErrorCode.None, await client.TryAlterAsync(type, name, changes));

    /// <summary>Sends an empty key list, which stands for all keys.</summary>
    public static async Task<Dictionary<string, (string? Value, int Source)>> DescribeAsync(
        this KafkaClient client, sbyte type, string name)
    {
        var request = new DescribeConfigsRequest
        {
            Resources = { new() { ResourceType = type, ResourceName = name, ConfigurationKeys = [] } },
        };
        return (await client.AskAsync(request, 4)).Results[0].Configs
            .ToDictionary(config => config.Name, config => (config.Value, (int)config.ConfigSource));
    }
}
