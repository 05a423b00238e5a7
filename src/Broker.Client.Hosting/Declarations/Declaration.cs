using Broker.Client.Queues;
using Broker.Protocol;

namespace Broker.Client.Hosting.Declarations;

/// <summary>A topic or queue that an application needs.</summary>
internal abstract record Declaration(string Name)
{
    public abstract string Kind { get; }

    public abstract int? Partitions { get; }

    /// <summary>The declared configs. Those that the topic does not have belong to a queue's group.</summary>
    public abstract IReadOnlyDictionary<string, string?> Configs { get; }

    public string Subject => $"{Kind} '{Name}'";

    /// <summary>Returns false if it exists, as when another instance has just created it.</summary>
    public abstract Task<bool> CreateAsync(BrokerClient client, CancellationToken token);
}

internal sealed record TopicDeclaration(string Name, TopicSettings Settings) : Declaration(Name)
{
    public override string Kind => "topic";

    public override int? Partitions => Settings.Partitions;

    public override IReadOnlyDictionary<string, string?> Configs => Settings.Configs;

    public override async Task<bool> CreateAsync(BrokerClient client, CancellationToken token)
    {
        try
        {
            await client.Admin.CreateTopicAsync(Name, Settings, token).ConfigureAwait(false);
            return true;
        }
        catch (RequestException e) when (e.Code == ErrorCode.TopicAlreadyExists)
        {
            return false;
        }
    }
}

internal sealed record QueueDeclaration(string Name, QueueSettings Settings) : Declaration(Name)
{
    public override string Kind => "queue";

    public override int? Partitions => Settings.Partitions;

    public override IReadOnlyDictionary<string, string?> Configs => Settings.ToPolicies().ToConfigs(Settings.Configs);

    public override Task<bool> CreateAsync(BrokerClient client, CancellationToken token) =>
        client.Queues.CreateAsync(Name, Settings, token);
}
