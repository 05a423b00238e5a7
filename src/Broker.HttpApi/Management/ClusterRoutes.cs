using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Health;
using Broker.Server.Configuration;
using Broker.Server.Security;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Management;

/// <summary>The cluster's identity and health checks.</summary>
internal static class ClusterRoutes
{
    private const string Checks = "health/checks";

    /// <summary>The release whose behaviour the tests compare with.</summary>
    private const string DefaultVersion = "4.2.0";

    /// <summary>Clients test these to tell old releases from current ones.</summary>
    private static readonly string[] FeatureFlags =
        ["quorum_queue", "stream_queue", "implicit_default_bindings", "rabbitmq_4.0.0", "rabbitmq_4.1.0"];

    /// <summary>The conditions under which a broker blocks publishers.</summary>
    private static readonly string[] Alarms = ["disk_full", "disk_reserve_exhausted", "memory_pressure"];

    public static readonly ManagementRoute[] All =
    [
        new("GET", "overview", OverviewRoute.RunAsync),
        new("GET", "cluster-name", call => call.RespondAsync(new() { ["name"] = ClusterNameOf(call) })),
        new("GET", "whoami", call => call.RespondAsync(
            new() { ["name"] = call.Api.Context.Principal.Name, ["tags"] = new JsonArray(TagOf(call.Api)) })),
        new("GET", "feature-flags", call => ResultList.WriteAsync(call, FeatureFlags, name =>
            new() { ["name"] = name, ["state"] = "enabled", ["stability"] = "required", ["provided_by"] = "broker" })),
        new("GET", $"{Checks}/alarms", call => CheckAlarmsAsync(call, isLocal: false)),
        new("GET", $"{Checks}/local-alarms", call => CheckAlarmsAsync(call, isLocal: true)),
        new("GET", $"{Checks}/node-is-quorum-critical", async call => await ReportAsync(
            call,
            (await call.Api.RunAsync(HealthOperations.CanStop, new([call.Api.Services.Cluster.Self]))).Blockers
                is [var first, ..] && call.Api.Services.Cluster.Image.Brokers.Count > 1 ? first.Reason : null)),
        new("GET", $"{Checks}/certificate-expiration/:count/:unit", CheckCertificatesAsync),
        new(
            "GET",
            $"{Checks}/virtual-hosts {Checks}/is-in-service {Checks}/ready-to-serve-clients aliveness-test/:vhost "
            + $"{Checks}/metadata-store/initialized {Checks}/metadata-store/initialized/with-data",
            call => ReportAsync(call, call.Api.Node.NotReadyReason)),
        new("GET", $"{Checks}/port-listener/:name", call =>
            CheckListenerAsync(call, each => call.Name == each.Bind.Port.ToString(CultureInfo.InvariantCulture))),
        new("GET", $"{Checks}/protocol-listener/:name", call => CheckListenerAsync(call, each =>
            call.Name.Split(',').All(name => name.StartsWith(each.Protocol, StringComparison.OrdinalIgnoreCase)))),
    ];

    public static string ProductName => $"Broker {ProductVersion.Number}";

    public static string VersionOf(ManagementCall call) => call.Api.Node.Options.Amqp.ReportedVersion ?? DefaultVersion;

    public static string? NodeOf(BrokerId broker) => broker == BrokerId.None ? null : $"broker@{broker.Value}";

    public static string ClusterNameOf(ManagementCall call) => $"{call.Api.Services.Cluster.Image.ClusterId}";

    public static IEnumerable<(string Protocol, HostAndPort Bind)> ListenersOf(ManagementCall call)
    {
        BrokerOptions options = call.Api.Node.Options;
        if (options.Amqp.Bind is { } amqp)
            yield return ("amqp", amqp);
        if (options.HttpBind is { } http)
            yield return ("http", http);
        foreach (var listener in options.Listeners)
            yield return ("kafka", listener.Bind);
    }

    /// <summary>RabbitMQ's tag for what the user's ACLs on the cluster allow.</summary>
    private static string TagOf(ApiCall call) =>
        call.Services.Authorizer.Allows(call.Context, AclOperation.Alter, Resource.Cluster) ? "administrator"
        : call.Services.Authorizer.Allows(call.Context, AclOperation.Describe, Resource.Cluster) ? "monitoring"
        : "management";

    private static async Task CheckAlarmsAsync(ManagementCall call, bool isLocal)
    {
        HealthResponse health = await call.Api.RunAsync(HealthOperations.Check, new());
        await ReportAsync(call, health.Failures.Concat(health.Warnings).FirstOrDefault(each =>
            Alarms.Contains(each.Condition) && (!isLocal || each.Broker == call.Api.Services.Cluster.Self))?.Cause);
    }

    private static Task CheckCertificatesAsync(ManagementCall call)
    {
        int days = call["unit"] switch { "days" => 1, "weeks" => 7, "months" => 31, "years" => 366, _ => 0 };
        if (days == 0 || !ushort.TryParse(call["count"], CultureInfo.InvariantCulture, out ushort count))
            throw ManagementErrors.Invalid("expected a number of days, weeks, months or years");
        bool expires = (call.Api.Node.Security.FirstExpiry - call.Api.Services.Time.GetUtcNow())?.Days < count * days;
        return ReportAsync(call, expires ? "Certificates expiring" : null);
    }

    private static Task CheckListenerAsync(ManagementCall call, Func<(string Protocol, HostAndPort Bind), bool> fits) =>
        ReportAsync(call, ListenersOf(call).Any(fits) ? null : "No active listener");

    private static Task ReportAsync(ManagementCall call, string? failure) => ManagementCall.WriteAsync(
        call.Api.Http, new JsonObject { ["status"] = failure is null ? "ok" : "failed" }.With("reason", failure),
        failure is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable);
}
