using System.Text.Json.Serialization;
using Broker.HttpApi.Errors;
using Broker.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.Cli.Commands.Dev;

/// <summary>The routes under <c>/api/v1/dev</c>. They call no broker, so they work while all are down.</summary>
internal sealed class DevControls(TestCluster cluster, DevLoad load)
{
    public void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder dev = api.MapGroup("/dev").WithTags("Development cluster").AllowAnonymous();
        dev.MapGet("", Describe).WithSummary("Get the state of the brokers and the counts of the load");
        MapCommand(dev, "/load/start", "Start the load with new counts", load.Start);
        MapCommand(dev, "/load/stop", "Stop the load and reread all its records", load.Stop);
        MapCommand(dev, "/load/verify", "Reread all records of the stopped load", load.Verify);
        MapCommand(dev, "/heal", "End every isolation and start every stopped broker", HealAll);
        dev.MapPost("/brokers/{id}/{action}", ControlAsync)
            .WithSummary("Apply an action to a broker: kill, start, restart, isolate or heal");
    }

    internal DevStatus Describe() => new(
        [.. cluster.Brokers.Select(broker => new DevBrokerStatus(
            broker.Id,
            !broker.IsRunning ? "stopped" : broker.Node.IsReady ? "running" : "starting",
            broker.IsIsolated,
            broker.Exited is { IsCompleted: true, Result: { } failure } ? failure.Message : null))],
        load.Status);

    internal async Task<DevStatus> ControlAsync(int id, string action)
    {
        TestBroker broker = cluster.Brokers.FirstOrDefault(each => each.Id == id) ?? throw new ProblemException(
            404, "NOT_FOUND", $"There is no broker {id}.", $"Use an id from 1 to {cluster.Brokers.Count}.");
        switch (action)
        {
            case "kill":
                await broker.KillAsync();
                break;
            case "start":
                broker.Start();
                break;
            case "restart":
                await broker.StopAsync();
                broker.Start();
                break;
            case "isolate":
                await broker.IsolateAsync();
                break;
            case "heal":
                broker.Reconnect();
                break;
            default:
                throw new ProblemException(
                    404, "NOT_FOUND", $"There is no action '{action}'.", "Use kill, start, restart, isolate or heal.");
        }

        return Describe();
    }

    private void MapCommand(RouteGroupBuilder dev, string route, string summary, Action command) =>
        dev.MapPost(route, () =>
        {
            command();
            return Describe();
        }).WithSummary(summary);

    private void HealAll()
    {
        foreach (TestBroker broker in cluster.Brokers)
        {
            broker.Reconnect();
            broker.Start();
        }
    }
}

internal sealed record DevStatus(IReadOnlyList<DevBrokerStatus> Brokers, LoadStatus Load);

/// <param name="State">running, starting or stopped.</param>
/// <param name="Error">The fatal error that stopped the broker.</param>
internal sealed record DevBrokerStatus(int Id, string State, bool Isolated, string? Error);

[JsonSerializable(typeof(DevStatus))]
internal sealed partial class DevJson : JsonSerializerContext;
