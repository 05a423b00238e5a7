using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Teams;

/// <summary>The admin operations for the limits of teams.</summary>
internal static class TeamOperations
{
    /// <summary>Returns limits and usage.</summary>
    public static AdminOperation<ListTeamsRequest, ListTeamsResponse> List { get; } =
        new("ListTeams", TeamJson.Default.ListTeamsRequest, TeamJson.Default.ListTeamsResponse) { IsIdempotent = true };

    public static AdminOperation<SetTeamRequest, TeamStatus> Set { get; } =
        new("SetTeam", TeamJson.Default.SetTeamRequest, TeamJson.Default.TeamStatus) { IsIdempotent = true };

    /// <summary>Also succeeds for a prefix without limits.</summary>
    public static AdminOperation<RemoveTeamRequest, RemoveTeamResponse> Remove { get; } =
        new("RemoveTeam", TeamJson.Default.RemoveTeamRequest, TeamJson.Default.RemoveTeamResponse)
        {
            IsIdempotent = true,
        };
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ListTeamsRequest))]
[JsonSerializable(typeof(ListTeamsResponse))]
[JsonSerializable(typeof(SetTeamRequest))]
[JsonSerializable(typeof(TeamStatus))]
[JsonSerializable(typeof(RemoveTeamRequest))]
[JsonSerializable(typeof(RemoveTeamResponse))]
internal sealed partial class TeamJson : JsonSerializerContext;
