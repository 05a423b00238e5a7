using System.ComponentModel;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Admin.Teams;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Endpoints;

/// <summary>The limits and usage of teams.</summary>
internal static class TeamEndpoints
{
    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder teams = api.MapGroup("").WithTags("Teams");
        teams.MapGet("/teams", ListAsync).WithName("listTeams").WithSummary("List the limits and usage of teams");
        teams.MapPut("/teams/{prefix}", SetAsync).Accepts<NewTeamLimits>(JsonBody.MediaType)
            .WithName("setTeam").WithSummary("Replace all limits of a name prefix");
        teams.MapDelete("/teams/{prefix}", RemoveAsync)
            .WithName("removeTeam").WithSummary("Remove the limits of a name prefix, and keep its topics");
    }

    internal static async Task<Page<TeamInfo>> ListAsync(
        ApiCall call, string? search, string? after, int? limit, string? sort, bool? descending)
    {
        IEnumerable<TeamInfo> teams = (await call.RunAsync(TeamOperations.List, new())).Teams.Select(InfoOf);
        return new Sorting<TeamInfo>(sort, descending)
            .Text("prefix", team => team.Prefix).Number("topics", team => team.Topics)
            .Number("partitions", team => team.Partitions).Number("bytes", team => team.Bytes)
            .Number("min_replication_factor", team => team.MinReplicationFactor)
            .Number("allow_restore", team => team.AllowRestore ? 1 : 0)
            .PageOf(teams.Where(team => Paging.Matches(team.Prefix, search)), team => team.Prefix, after, limit);
    }

    internal static async Task<TeamInfo> SetAsync(ApiCall call, string prefix)
    {
        call.RequireCluster(AclOperation.Alter);
        NewTeamLimits body = await JsonBody.ReadAsync(call, ApiJson.Default.NewTeamLimits);
        var limits = new TeamLimits(prefix)
        {
            MaxPartitions = body.MaxPartitions,
            MaxBytes = body.MaxBytes,
            MinReplicationFactor = body.MinReplicationFactor,
            AllowRestore = body.AllowRestore,
        };
        TeamStatus team = await call.RunAsync(TeamOperations.Set, new(limits));
        await ProtectionEndpoints.WarnAsync(call, [new(ProposedChange.Create, ProposedChange.Team, prefix)]);
        return InfoOf(team);
    }

    internal static async Task<NoContent> RemoveAsync(ApiCall call, string prefix) =>
        (await call.RunAsync(TeamOperations.Remove, new(prefix))).Existed
            ? TypedResults.NoContent()
            : throw KafkaErrors.Of(ErrorCode.ResourceNotFound, $"No team has the prefix '{prefix}'.");

    private static TeamInfo InfoOf(TeamStatus team) => new(
        team.Limits.Prefix, team.Topics, team.Partitions, team.Limits.MaxPartitions, team.Bytes, team.Limits.MaxBytes,
        team.Limits.MinReplicationFactor, team.TopicsBelowMinReplicationFactor, team.Limits.AllowRestore);
}

internal sealed record NewTeamLimits(
    [property: Description("Null or missing for no limit, as are the next two.")] int? MaxPartitions = null,
    long? MaxBytes = null,
    int? MinReplicationFactor = null,
    [property: Description("Whether the team may restore its own topics.")] bool AllowRestore = false);

internal sealed record TeamInfo(
    string Prefix,
    int Topics,
    int Partitions,
    int? MaxPartitions,
    [property: Description("Replicas count once, and tiered records count.")] long Bytes,
    long? MaxBytes,
    int? MinReplicationFactor,
    int TopicsBelowMinReplicationFactor,
    bool AllowRestore);
