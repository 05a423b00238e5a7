using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster unregister</c></summary>
internal sealed class UnregisterCommand : ResultCommand
{
    private readonly Argument<int> _broker = new("broker") { Description = "The id of the broker to unregister" };

    public UnregisterCommand()
        : base("unregister", "Remove a stopped broker that has no replicas and is not a metadata voter")
    {
        Arguments.Add(_broker);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        int id = parsed.GetRequiredValue(_broker);
        if (await StopsAtAsync($"unregister broker {id}", check => ValidateAsync(check, client, new(id), token)))
            return null;

        await client.Admin.UnregisterBrokerAsync(new BrokerId(id), token);
        return new(new JsonObject { ["broker"] = id, ["unregistered"] = true }, $"unregistered broker {id}")
        {
            Warnings = [$"note: disable the service of broker {id}. If it starts again, it rejoins the cluster "
                + "and gets replicas."],
        };
    }

    private static async Task ValidateAsync(Preflight check, BrokerClient client, BrokerId id, CancellationToken token)
    {
        await check.RequireClusterAsync(AclOperation.Alter);
        var broker = (await client.Balancer.DescribeAsync(token)).Brokers.FirstOrDefault(each => each.Id == id);
        Preflight.Require(broker is not null, ErrorCode.BrokerIdNotRegistered, $"broker {id} is not registered");
        Preflight.Require(!await check.IsRunningAsync(id), ErrorCode.InvalidRequest, $"broker {id} is running");
        Preflight.Require(
            await client.Balancer.CountReplicasAsync(id, token) == 0, ErrorCode.InvalidRequest,
            $"broker {id} has replicas; decommission it first");
        Preflight.Require(
            (await client.Quorum.DescribeAsync(token)).Voters.All(each => each.Broker != id), ErrorCode.InvalidRequest,
            $"broker {id} is a metadata voter; remove it from the voters first");
    }
}
