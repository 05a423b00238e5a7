using System.Text.Json.Serialization;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Queues;
using Broker.HttpApi.RaftState;
using Broker.HttpApi.Records;
using Broker.HttpApi.SignIn;
using Broker.HttpApi.Statistics;
using Broker.HttpApi.Subjects;
using Broker.HttpApi.WebConsole;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.HttpApi;

/// <summary>All routes, and the JSON types that they use.</summary>
internal static class ApiRoutes
{
    public const string Prefix = "/api/v1";

    public static JsonSerializerContext[] JsonContexts =>
    [
        ApiJson.Default,
        RaftJson.Default,
        StatisticsJson.Default,
    ];

    /// <param name="root">Paths outside <c>/api</c> are served without authentication.</param>
    public static void Map(IEndpointRouteBuilder root, IEndpointRouteBuilder api)
    {
        root.MapOpenApi(Prefix + "/openapi.json");
        ConsoleFiles.Map(root);
        root.ServiceProvider.GetRequiredService<SignInEndpoints>().Map(root);
        ClusterEndpoints.Map(api);
        StatisticsEndpoints.Map(api);
        ActivityEndpoints.Map(api);
        RaftEndpoints.Map(api);
        TopicEndpoints.Map(api);
        ProduceEndpoint.Map(api);
        ReadEndpoints.Map(api);
        TraceEndpoint.Map(api);
        PurgeEndpoint.Map(api);
        ConfigEndpoints.Map(api);
        GroupEndpoints.Map(api);
        QueueEndpoints.Map(api);
        ExchangeEndpoints.Map(api);
        PublishEndpoint.Map(api);
        ConnectionEndpoints.Map(api);
        SubjectEndpoints.Map(api);
        ReassignmentEndpoints.Map(api);
        BalancerEndpoints.Map(api);
        DrainEndpoints.Map(api);
        RestoreEndpoints.Map(api);
        UserEndpoints.Map(api);
        AclEndpoints.Map(api);
        QuotaEndpoints.Map(api);
        TeamEndpoints.Map(api);
        ProtectionEndpoints.Map(api);
    }
}
