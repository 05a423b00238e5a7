using Broker.Client.Health;
using Broker.HttpApi.Errors;
using Broker.HttpApi.RaftState;
using Broker.HttpApi.Subjects;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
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
        call.RequireCluster(AclOperation.Describe);
        ClusterHealthReport report = await ClusterHealthCheck.RunAsync(call.Client, call.Token);
        HealthProblem[] problems = [.. report.ClusterProblems(), .. report.Partitions.Select(each => each.ToProblem())];
        string status = report.Severity switch
        {
            HealthSeverity.Error => "unhealthy",
            HealthSeverity.Warning => "warning",
            _ => "healthy",
        };
        return new HealthInfo(
            status, Describe(problems), problems.Length, Describe(report.Warnings),
            [.. report.Links.Select(LinkInfo.Of)]);
    }

    private static HealthProblemInfo[] Describe(IEnumerable<HealthProblem> problems) =>
    [
        .. problems.Take(MaxProblems).Select(each => new HealthProblemInfo(
            each.Severity.ToString().ToLowerInvariant(), each.Cause, each.Remedy, each.Broker?.Value,
            each.Partition?.Topic, each.Partition?.Partition, each.Condition)),
    ];
}

internal sealed record SessionInfo(
    string Principal, bool Authenticated, IReadOnlyList<string> Roles, int Broker, IReadOnlyList<string> Operations,
    bool CanCreateTopics, bool SchemaRegistry, string Version);

internal sealed record ClusterInfo(string Id, int? Controller, IReadOnlyList<BrokerInfo> Brokers);

internal sealed record BrokerInfo(int Id, string Address, string? Rack);

internal sealed record HealthInfo(
    string Status, IReadOnlyList<HealthProblemInfo> Problems, int ProblemCount,
    IReadOnlyList<HealthProblemInfo> Warnings, IReadOnlyList<LinkInfo> Links);

internal sealed record HealthProblemInfo(
    string Severity, string Cause, string Remedy, int? Broker, string? Topic, int? Partition, string? Condition);
