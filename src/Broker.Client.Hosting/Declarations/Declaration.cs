using System.Globalization;
using Broker.Client.Queues;
using Broker.Model;

namespace Broker.Client.Hosting.Declarations;

/// <summary>A topic or queue that an application needs.</summary>
internal abstract record Declaration(string Kind, string Name, int? Partitions, short? Replicas)
{
    /// <summary>The declared configs. Those that the topic does not have belong to a queue's group.</summary>
    public abstract IReadOnlyDictionary<string, string?> Configs { get; }

    public string Subject => $"{Kind} '{Name}'";

    /// <summary>The names that only this declaration may create.</summary>
    public virtual string[] Names => [Name];

    /// <summary>The shell command that creates it as declared.</summary>
    /// <param name="converts">Whether a topic has its name already.</param>
    public string Command(bool converts) => Shell.Command(
        $"broker {Kind} create {Name} --partitions {Partitions} --replication-factor {Replicas} "
        + $"{ConfigOptions} {new Shell.Flag("--convert-topic", converts)}");

    /// <summary>Returns false if it exists, as when another instance has just created it.</summary>
    public abstract Task<bool> CreateAsync(BrokerClient client, CancellationToken token);

    private Shell.Repeated ConfigOptions =>
        new("--config", from config in Configs where config.Value is not null select $"{config.Key}={config.Value}");
}

internal sealed record TopicDeclaration(string Name, TopicSettings Settings)
    : Declaration("topic", Name, Settings.Partitions, Settings.ReplicationFactor)
{
    public override IReadOnlyDictionary<string, string?> Configs => Settings.Configs;

    public override Task<bool> CreateAsync(BrokerClient client, CancellationToken token) =>
        client.AdminClient.TryCreateTopicAsync(Name, Settings, token);
}

internal sealed record QueueDeclaration(string Name, QueueSettings Settings)
    : Declaration("queue", Name, Settings.Partitions, Settings.ReplicationFactor)
{
    public override string[] Names => [Name, DeadLetterConfigs.DefaultNameOf(Name)];

    public override IReadOnlyDictionary<string, string?> Configs
    {
        get
        {
            Dictionary<string, string?> all = new(Settings.AllConfigs());
            if (Settings.MaxBytes != new QueueSettings().MaxBytes)
                all.TryAdd("broker.backlog.max.bytes", Settings.MaxBytes.ToString(CultureInfo.InvariantCulture));
            return all;
        }
    }

    public override Task<bool> CreateAsync(BrokerClient client, CancellationToken token) =>
        client.Queues.CreateAsync(Name, Settings, token);
}
