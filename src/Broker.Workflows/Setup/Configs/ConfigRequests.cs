using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Workflows.Setup.Configs;

/// <summary>Describes and alters configs in batches.</summary>
internal sealed class ConfigRequests(BrokerClient client, CancellationToken token)
{
    // Kafka's ConfigSource.
    private const int OnTopic = 1;
    private const int OnBroker = 2;
    private const int OnCluster = 3;
    private const int Static = 4;
    private const int OnGroup = 8;

    /// <summary>Omits topics that were deleted meanwhile.</summary>
    public async Task<Dictionary<string, ConfigSet>> DescribeAsync(ConfigResourceType type, IEnumerable<string> names)
    {
        int source = type == ConfigResourceType.Topic ? OnTopic
            : type == ConfigResourceType.Group ? OnGroup
            : OnCluster;
        Dictionary<string, ConfigSet> found = [];
        foreach (string[] batch in names.Chunk(ClusterState.BatchSize))
        {
            foreach (var result in (await client.SendToControllerAsync(Describe(type, batch), token)).Results)
            {
                if (result.ErrorCode is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed)
                    found[result.ResourceName] = new() { Denial = $"it needs DescribeConfigs on the {type} resource" };
                else if (result.ErrorCode != ErrorCode.UnknownTopicOrPartition)
                    found[result.ResourceName] = Read(result, source, each => each != source);
            }
        }

        return found;
    }

    /// <summary>A broker's dynamic configs, and the static ones that cluster-wide configs override.</summary>
    public async Task<(ConfigSet Dynamic, ConfigSet Static)> DescribeAsync(BrokerDescription broker)
    {
        DescribeConfigsRequest request = Describe(ConfigResourceType.Broker, [$"{broker.Id}"]);
        var result = (await client.SendToBrokerAsync(broker, request, token)).Results.Single();
        return (Read(result, OnBroker, each => each > OnBroker), Read(result, Static, each => each >= Static));
    }

    /// <summary>Sends the differences that <paramref name="includes"/> selects, and records failures.</summary>
    public async Task AlterAsync(
        ConfigResourceType type, IEnumerable<Change> changes, Func<Difference, bool> includes, bool validateOnly)
    {
        // The broker commits the topics of a request together, but other resources one by one.
        int size = type == ConfigResourceType.Topic ? ClusterState.BatchSize : ClusterState.Concurrency;
        foreach (Change[] batch in changes.Where(c => c.Error is null && c.Differences.Any(includes)).Chunk(size))
        {
            IncrementalAlterConfigsRequest request = new() { ValidateOnly = validateOnly };
            foreach (Change change in batch)
            {
                var resource = request.Resources.Add();
                (resource.ResourceType, resource.ResourceName) = ((sbyte)type, change.Name);
                foreach ((string name, _, string? value) in change.Differences.Where(includes))
                {
                    ConfigOperation operation = value is null ? ConfigOperation.Delete : ConfigOperation.Set;
                    resource.Configs.Add(new() { Name = name, Value = value, ConfigOperation = (sbyte)operation });
                }
            }

            // The plan's review has decided on protections, and unlike this dry run knows the plan's other changes.
            foreach (var result in (await client.SendToControllerAsync(request, token)).Responses)
            {
                ErrorCause? cause = ErrorCause.FromWire(result.ErrorReason, result.ErrorSubject)
                    ?? UntypedErrors.CauseOf(result.ErrorMessage);
                Change change = batch.First(each => each.Name == result.ResourceName);
                if (!validateOnly || cause?.Reason != RefusalReason.Protected)
                    change.Record(result.ErrorCode, result.ErrorMessage, cause?.Subject);
            }
        }
    }

    private static DescribeConfigsRequest Describe(ConfigResourceType type, string[] names)
    {
        DescribeConfigsRequest request = new() { IncludeSynonyms = true };
        foreach (string name in names)
            request.Resources.Add(new() { ResourceType = (sbyte)type, ResourceName = name, ConfigurationKeys = null });
        return request;
    }

    private static ConfigSet Read(
        DescribeConfigsResponse.DescribeConfigsResult result, int ownSource, Func<int, bool> isInherited)
    {
        if (result.ErrorCode != ErrorCode.None)
            throw new RequestException(result.ErrorCode, "cannot describe configs", result.ErrorMessage);
        ConfigSet configs = new();
        foreach (var config in result.Configs)
        {
            // Thousands of topics have the same names and defaults.
            string name = string.Intern(config.Name);

            // A value that was set under an alias is also reported under the config's main name.
            if (config.ConfigSource == ownSource && (config.Synonyms.Count == 0 || ownSource != OnBroker
                || config.Synonyms[0].Name == name))
            {
                configs.Own[name] = config.IsSensitive ? null : config.Value;
            }

            string? inherited = isInherited(config.ConfigSource) ? config.Value : null;
            if (inherited is null && config.Synonyms.FirstOrDefault(each => isInherited(each.Source)) is { } next)
            {
                inherited = next.Name != name && next.Name.Split('.')[^1] is ("hours" or "minutes") and var unit
                    ? $"{Units.Milliseconds.Parse(next.Value + unit) ?? -1}"
                    : next.Value;
            }

            if (inherited is not null)
                configs.Inherited[name] = string.Intern(inherited);
        }

        return configs;
    }
}
