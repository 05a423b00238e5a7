using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Checks;

/// <summary>Collects this broker's part of a debug bundle. Needs no quorum, peer or data disk. Thread-safe.</summary>
internal sealed class BrokerDiagnostics(
    IClusterView cluster, BrokerOptions options, HealthConditions health, CrashReports crashes, MetricSnapshots metrics,
    Authorizer authorizer, DateTimeOffset startedAt, Func<CancellationToken, Task<StartReport>> checkNextStart)
{
    public async Task<DiagnosticsResponse> DescribeAsync(CallContext call, DiagnosticsRequest request)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Cluster));
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.DescribeConfigs, Resource.Cluster));
        if (request.Broker != cluster.Self)
        {
            throw new AdminException(
                ErrorCode.InvalidRequest,
                $"The request for broker {request.Broker} reached broker {cluster.Self}. Check advertised addresses.");
        }

        SecretFilter secrets = options.Secrets;
        Task<StartReport> nextStart = checkNextStart(call.Cancellation);
        return new DiagnosticsResponse
        {
            Version = $"{ProductVersion.Description}feature level: {cluster.Image.Level}\n",
            Conditions = string.Concat(
                from each in health.Current(cluster.Image)
                let text = each.For(resource => authorizer.CanSee(call, resource)).Text
                select $"{each.Severity} {each.Kind}: {secrets.Redact(text)}\n"),
            Configs = $"# static\n{secrets.Format(options.Given)}"
                + $"# defaults adjusted to this host\n{secrets.Format(options.Derived?.AsEnumerable() ?? [])}"
                + $"# dynamic, all brokers\n{secrets.Format(cluster.Image.ConfigsOf(BrokerId.None))}"
                + $"# dynamic, this broker\n{secrets.Format(cluster.Image.ConfigsOf(cluster.Self))}",
            Metrics = await metrics.TakeAsync(IsVisible, call.Cancellation),
            StartedAt = startedAt,
            CrashReports = crashes.All.ToDictionary(each => each.Key, each => secrets.Redact(each.Value)),
            NextStart = await nextStart,
        };

        bool IsVisible(KeyValuePair<string, object?> label) =>
            label.Value is not string name || NamedLabels.IsVisible(authorizer, call, label.Key, name);
    }
}
