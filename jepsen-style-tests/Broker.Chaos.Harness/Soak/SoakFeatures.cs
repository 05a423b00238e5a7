using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol;
using Microsoft.Azure.Amqp;

namespace Broker.Chaos.Harness.Soak;

/// <summary>Turns on schema validation, tiering and the balancer, and creates the guards.</summary>
internal sealed class SoakFeatures(ProductionCluster profile, SoakWorkloads workloads)
{
    /// <summary>A user who can log in, and has no ACL.</summary>
    private const string Guest = "guest";

    private static readonly IReadOnlyDictionary<string, string?> Validation =
        new Dictionary<string, string?> { ["broker.value.schema.validation"] = "payload" };

    public ImmutableArray<Guard> Guards { get; } = CreateGuards(profile.Cluster, workloads);

    public async Task EnableAsync(CancellationToken token)
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(profile.Connection, token);
        await profile.AddUserAsync(Guest, [], token);
        foreach (string topic in workloads.Validated.Stage.Names.Topics)
        {
            await workloads.Format.RegisterAsync(profile, topic, token);
            await client.Configs.AlterAsync(ConfigResourceType.Topic, topic, Validation, token);
        }

        foreach (string topic in workloads.All.SelectMany(each => each.Stage.Names.Topics))
            await client.Configs.AlterAsync(ConfigResourceType.Topic, topic, TieredStore.TopicConfigs, token);
        await client.Balancer.SetEnabledAsync(true, token);
    }

    private static ImmutableArray<Guard> CreateGuards(NodeCluster cluster, SoakWorkloads workloads)
    {
        Stage validated = workloads.Validated.Stage;
        SdkLibrary guest = new(cluster.Connection with { Sasl = cluster.Connection.Sasl! with { Username = Guest } })
        {
            Format = workloads.Format,
        };
        return
        [
            new(
                "invalid-record",
                "invalid records refused",
                new SdkLibrary(cluster.Connection) { Format = workloads.Format.Invalid },
                validated,
                failure => failure is RequestException { Code: ErrorCode.InvalidRecord }),
            new(
                "unauthorized-write",
                "unauthorized writes refused",
                guest,
                validated,
                failure => failure is RequestException
                {
                    Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed,
                }),
            new(
                "unauthorized-link",
                "unauthorized AMQP links refused",
                new AmqpLibrary(guest, [.. cluster.Nodes.Select(node => node.Addresses.Amqp)]),
                workloads.All.Single(each => each.Stage.Library.Links is not null).Stage,
                failure => failure is AmqpException amqp
                    && amqp.Error.Condition.Equals(AmqpErrorCode.UnauthorizedAccess)),
        ];
    }
}
