using System.Globalization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.RaftState;
using Broker.HttpApi.Runbooks;
using Broker.HttpApi.Subjects;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>The caller, the brokers and the cluster's health.</summary>
internal static class ClusterEndpoints
{
    private const int MaxProblems = 1000;

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("").WithTags("Cluster");
        routes.MapGet("/session", DescribeSession).WithName("getSession").WithSummary("Describe the caller");
        routes.MapGet("/cluster", DescribeCluster).WithName("getCluster").WithSummary("List the live brokers");
        routes.MapGet("/health", CheckHealthAsync).WithName("getHealth").WithSummary("List problems and remedies");
        routes.MapGet("/runbooks/{name}", FindRunbook).WithName("getRunbook")
            .WithSummary("Show what to do about a health condition");
        routes.MapGet("/can-stop", CanStopAsync).WithName("canStopBrokers")
            .WithSummary("Check whether brokers can be stopped together without an outage");
    }

    public static int? IdOf(BrokerId broker) => broker == BrokerId.None ? null : broker.Value;

    public static int[] IdsOf(IEnumerable<BrokerId> brokers) => [.. brokers.Select(broker => broker.Value)];

    public static BrokerId RequireBroker(ApiCall call, int id) =>
        call.Services.Cluster.Image.Brokers.ContainsKey(new BrokerId(id))
            ? new BrokerId(id)
            : throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"Broker {id} is not registered.");

    internal static SessionInfo DescribeSession(ApiCall call)
    {
        (Principal principal, Authorizer authorizer) = (call.Context.Principal, call.Services.Authorizer);
        return new SessionInfo(
            principal.ToString(), principal != Principal.Anonymous, principal.Roles, call.Services.Cluster.Self.Value,
            call.OperationsOn(Resource.Cluster),
            authorizer.Allows(call.Context, AclOperation.Create, Resource.Cluster)
            || authorizer.AllowsAnyTopic(call.Context, AclOperation.Create),
            RegistryAccess.Find(call) is not null, ProductVersion.Number);
    }

    internal static ClusterInfo DescribeCluster(ApiCall call)
    {
        IClusterView cluster = call.Services.Cluster;
        IEnumerable<BrokerInfo> brokers = cluster.Image.Brokers.Values.Where(each => cluster.IsAlive(each.Id))
            .Select(each => new BrokerInfo(each.Id.Value, each.Listeners[0].Address.ToString(), each.Rack));
        return new ClusterInfo(cluster.Image.ClusterId.ToString(), IdOf(call.Node.MetadataLeader), [.. brokers]);
    }

    internal static async Task<HealthInfo> CheckHealthAsync(ApiCall call)
    {
        HealthResponse report = await call.RunAsync(HealthOperations.Check, new());
        IEnumerable<HealthProblemInfo> problems = report.Problems.Select(each => Describe(each))
            .Concat(report.Partitions.OrderBy(each => each.Leader != BrokerId.None)
                .Select(each => Describe(each.Problem, each.Name)));
        string status = report.Severity switch
        {
            FindingSeverity.Error => "unhealthy",
            FindingSeverity.Warning => "warning",
            _ => "healthy",
        };
        return new HealthInfo(
            status, [.. problems.Take(MaxProblems)], report.Problems.Count + report.Partitions.Count,
            [.. report.Warnings.Take(MaxProblems).Select(each => Describe(each))],
            [.. report.Links.Select(LinkInfo.Of)]);
    }

    internal static Runbook FindRunbook(string name) => Runbook.Find(name) ?? throw KafkaErrors.Of(
        ErrorCode.ResourceNotFound, $"There is no runbook '{name}'. Run 'broker runbook' to list them.");

    internal static async Task<CanStopInfo> CanStopAsync(ApiCall call, string brokers)
    {
        BrokerId[] ids = [.. brokers.Split(',').Select(Parse).Distinct().Order()];
        IReadOnlyList<StopBlocker> blockers = (await call.RunAsync(HealthOperations.CanStop, new(ids))).Blockers;
        IEnumerable<StopBlockerInfo> listed = blockers.Take(MaxProblems)
            .Select(each => new StopBlockerInfo(each.Partition?.Topic, each.Partition?.Partition, each.Reason));
        return new CanStopInfo(IdsOf(ids), blockers.Count == 0, [.. listed], blockers.Count);

        static BrokerId Parse(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out int id)
            ? new BrokerId(id)
            : throw Inputs.Invalid(nameof(brokers), text, "broker ids separated by commas");
    }

    private static HealthProblemInfo Describe(Finding finding, TopicPartition? partition = null) => new(
        finding.Severity.ToString().ToLowerInvariant(), finding.Cause, finding.Remedy, finding.Broker?.Value,
        partition?.Topic, partition?.Partition, finding.Condition, finding.Resources ?? []);
}

internal sealed record CanStopInfo(
    int[] Brokers, bool CanStop, IReadOnlyList<StopBlockerInfo> Blockers, int BlockerCount);

internal sealed record StopBlockerInfo(string? Topic, int? Partition, string Reason);

internal sealed record SessionInfo(
    string Principal, bool Authenticated, IReadOnlyList<string> Roles, int Broker, IReadOnlyList<string> Operations,
    bool CanCreateTopics, bool SchemaRegistry, string Version);

internal sealed record ClusterInfo(string Id, int? Controller, IReadOnlyList<BrokerInfo> Brokers);

internal sealed record BrokerInfo(int Id, string Address, string? Rack);

internal sealed record HealthInfo(
    string Status, IReadOnlyList<HealthProblemInfo> Problems, int ProblemCount,
    IReadOnlyList<HealthProblemInfo> Warnings, IReadOnlyList<LinkInfo> Links);

internal sealed record HealthProblemInfo(
    string Severity, string Cause, string Remedy, int? Broker, string? Topic, int? Partition, string? Condition,
    IReadOnlyList<AffectedResource> Resources);
