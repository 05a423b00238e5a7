using System.Globalization;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Moving;

/// <summary>
/// Marks brokers as draining, before they are decommissioned. A draining broker gets no new replicas, and leads only
/// partitions that no other replica can lead. It keeps its replicas until they are reassigned. Thread-safe.
/// </summary>
public sealed class DrainMarks : IDrainMarks
{
    private const sbyte BrokerResource = 4;
    private const sbyte Set = 0;
    private const sbyte Delete = 1;
    private const string Mark = "broker.draining";

    private readonly AdminClient _admin;

    internal DrainMarks(AdminClient admin) => _admin = admin;

    /// <summary>
    /// Sets or clears a broker's draining mark, and returns when the change is committed. Idempotent.
    /// </summary>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the change may have been made.</exception>
    public async Task SetAsync(BrokerId broker, bool isDraining, CancellationToken token = default)
    {
        IncrementalAlterConfigsRequest request = new();
        IncrementalAlterConfigsRequest.AlterConfigsResource resource = request.Resources.Add();
        resource.ResourceType = BrokerResource;
        resource.ResourceName = Name(broker);
        IncrementalAlterConfigsRequest.AlterableConfig config = resource.Configs.Add();
        config.Name = Mark;
        config.ConfigOperation = isDraining ? Set : Delete;
        config.Value = isDraining ? "true" : null;
        IncrementalAlterConfigsResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);
        IncrementalAlterConfigsResponse.AlterConfigsResourceResponse result = response.Responses.Single();
        string what = isDraining ? $"cannot drain broker {broker}" : $"cannot cancel the drain of broker {broker}";
        AdminClient.ThrowIfFailed(result.ErrorCode, what, result.ErrorMessage);
    }

    /// <summary>
    /// Returns those of the given brokers that are draining. A broker whose mark cannot be read counts as not draining.
    /// </summary>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    public async Task<IReadOnlySet<BrokerId>> FindAsync(
        IReadOnlyList<BrokerDescription> brokers, CancellationToken token = default)
    {
        DescribeConfigsRequest request = new();
        foreach (BrokerDescription broker in brokers)
        {
            DescribeConfigsRequest.DescribeConfigsResource resource = request.Resources.Add();
            resource.ResourceType = BrokerResource;
            resource.ResourceName = Name(broker.Id);
            resource.ConfigurationKeys = [Mark];
        }

        DescribeConfigsResponse response = await _admin.AskAnyAsync(request, token).ConfigureAwait(false);
        HashSet<string> marked = [.. response.Results
            .Where(result => result.Configs.Any(config => config is { Name: Mark, Value: "true" }))
            .Select(result => result.ResourceName)];
        return brokers.Select(broker => broker.Id).Where(broker => marked.Contains(Name(broker))).ToHashSet();
    }

    private static string Name(BrokerId broker) => broker.Value.ToString(CultureInfo.InvariantCulture);
}
