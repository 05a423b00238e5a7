using Broker.Chaos.Clusters;
using Broker.Chaos.Workloads;
using Broker.Chaos.Workloads.Liveness;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol;

namespace Broker.Chaos.Programs;

/// <summary>A topic, or the topic of a queue.</summary>
internal sealed record Destination(string Topic, int Partitions, bool IsQueue);

/// <summary>Creates the topics and queues of a program, unless its setup file has created them.</summary>
internal sealed class Destinations(BrokerClient client, Stage stage, ProgramOptions options)
{
    private const string DeadLetterConfig = "errors.deadletterqueue.topic.name";

    public async Task<Destination> ProvideAsync(string name, DestinationType type, CancellationToken token)
    {
        bool isQueue = type == DestinationType.Queue;
        if (options.Setup is not null && await FindAsync(name, isQueue, token) is { } existing)
        {
            return isQueue && !existing.IsQueue
                ? throw new ClusterException($"{name} is a topic in the --apply file; move it to the section queues")
                : existing;
        }

        if (isQueue)
            await client.Queues.CreateAsync(name, new() { Partitions = options.Partitions }, token);
        else
            await client.Admin.CreateTopicAsync(name, stage.TopicWith(options.Partitions), token);
        return new(name, options.Partitions, isQueue);
    }

    /// <summary>The share groups of the program, including those of its queues.</summary>
    public async Task<string[]> ListQueuesAsync(CancellationToken token) =>
        [.. (await client.Queues.ListAsync(token)).Groups.Select(group => group.Id).Where(id => !Probes.Owns(id))];

    public async Task<Destination?> DeadLettersOfAsync(string group, CancellationToken token) =>
        (await client.Queues.DescribeConfigsAsync(group, token))
            .FirstOrDefault(config => config.Name == DeadLetterConfig)?.Value is { Length: > 0 } topic
            ? await FindAsync(topic, prefersQueue: false, token)
            : null;

    /// <summary>The names of the dead-letter topics of all of the program's share groups.</summary>
    public static async Task<string[]> ListDeadLetterTopicsAsync(BrokerClient client, CancellationToken token)
    {
        List<string> topics = [];
        foreach (var group in (await client.Queues.ListAsync(token)).Groups.Where(each => !Probes.Owns(each.Id)))
        {
            topics.AddRange((await client.Queues.DescribeConfigsAsync(group.Id, token))
                .Where(config => config is { Name: DeadLetterConfig, Value.Length: > 0 }).Select(each => each.Value!));
        }

        return [.. topics.Distinct()];
    }

    /// <summary>The default virtual host, unless only another one has the exchange.</summary>
    public async Task<string> VirtualHostOfAsync(string exchange, CancellationToken token) =>
        (await client.Exchanges.ListAsync(token: token)).Exchanges.Where(each => each.Name == exchange)
            .Select(each => each.VirtualHost).OrderBy(host => host != "/").FirstOrDefault("/");

    private async Task<Destination?> FindAsync(string name, bool prefersQueue, CancellationToken token)
    {
        // The topic of an AMQP 0-9-1 queue can have another name.
        if (prefersQueue)
        {
            name = (await client.Exchanges.ListAsync(token: token)).Queues
                .FirstOrDefault(queue => queue.Name == name)?.Topic ?? name;
        }

        try
        {
            // A broker catches up before it describes configs, but its list of topics can be stale.
            await client.Configs.DescribeAsync(ConfigResourceType.Topic, name, token);
        }
        catch (RequestException missing) when (missing.Code == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }

        TopicDescription? topic = null;
        await Deadline.UntilAsync($"the topic {name}", options.IdleTimeout, IsListedAsync, token);
        return new(name, topic!.Partitions.Count, await client.Queues.ExistsAsync(name, token));

        async Task<bool> IsListedAsync()
        {
            topic = (await client.Admin.ListTopicsAsync(token: token)).FirstOrDefault(each => each.Name == name);
            return topic is not null;
        }
    }
}
