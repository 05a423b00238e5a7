using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol.Messages;

namespace Broker.Client.Producing;

/// <summary>
/// Finds out whether NOT_ENOUGH_REPLICAS is permanent, because the partition has fewer replicas than its topic's
/// <c>min.insync.replicas</c>. The lookup runs in the background while the batch is retried. Thread-safe.
/// </summary>
internal sealed class MinInSyncCheck(ClientOptions options, MetadataCache metadata)
{
    private const string Setting = "min.insync.replicas";
    private const sbyte TopicResource = 2;

    private readonly Dictionary<string, Task<Finding>> _lookups = [];

    /// <summary>The cause and its remedy; null if the error may be temporary.</summary>
    public string? ProblemOf(TopicPartition partition)
    {
        lock (_lookups)
        {
            Task<Finding>? lookup = _lookups.GetValueOrDefault(partition.Topic);
            if (lookup is { IsCompleted: false })
                return null;
            if (lookup is { IsCompletedSuccessfully: true } && !Deadlines.HasPassed(options, lookup.Result.Expires))
                return lookup.Result.Problems.GetValueOrDefault(partition.Partition);
            _lookups[partition.Topic] = LookUpAsync(partition.Topic);
            return null;
        }
    }

    private async Task<Finding> LookUpAsync(string topic)
    {
        Dictionary<int, string> problems = [];
        DescribeConfigsRequest configs = new();
        configs.Resources.Add(
            new() { ResourceType = TopicResource, ResourceName = topic, ConfigurationKeys = [Setting] });
        MetadataRequest layout = new() { AllowAutoTopicCreation = false };
        layout.Topics!.Add().Name = topic;
        try
        {
            DescribeConfigsResponse described = await metadata.AskAnyAsync(configs, default).ConfigureAwait(false);
            MetadataResponse placed = await metadata.AskAnyAsync(layout, default).ConfigureAwait(false);
            string? value = described.Results.SelectMany(result => result.Configs)
                .FirstOrDefault(config => config.Name == Setting)?.Value;
            foreach (var partition in placed.Topics.SelectMany(each => each.Partitions))
            {
                int replicas = partition.ReplicaNodes.Count;
                if (int.TryParse(value, out int required) && replicas > 0 && replicas < required)
                {
                    problems[partition.PartitionIndex] = $"{Setting} is {required}, but the replication factor is "
                        + $"{replicas}; set {Setting}={replicas} on the topic, or add replicas";
                }
            }
        }
        catch (Exception e) when (e is UnreachableException or RequestException or ObjectDisposedException)
        {
            // Without a diagnosis, the batch is retried until its delivery timeout.
        }

        return new Finding(problems, Deadlines.After(options, TimeSpan.FromSeconds(2) + (2 * options.RetryBackoffMax)));
    }

    private sealed record Finding(Dictionary<int, string> Problems, long Expires);
}
