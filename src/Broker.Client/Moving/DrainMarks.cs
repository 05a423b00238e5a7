using System.Globalization;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Draining;
using Broker.Protocol.Messages;

namespace Broker.Client.Moving;

/// <summary>
/// Drains brokers, or only marks them as draining. A draining broker gets no new replicas, and leads only
/// partitions that no other replica can lead. It keeps its replicas until they are reassigned. Thread-safe.
/// </summary>
internal sealed class DrainMarks
{
    private const sbyte BrokerResource = 4;
    private const sbyte Set = 0;
    private const sbyte Delete = 1;
    private const string Mark = "broker.draining";
    private const string Resumes = ". The drain then resumes by itself, unless you cancel it";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly BrokerClient _client;
    private readonly AdminClient _admin;

    internal DrainMarks(BrokerClient client) => (_client, _admin) = (client, client.AdminClient);

    /// <summary>
    /// Marks a broker, moves all its replicas to other brokers, and returns when it is empty. Idempotent. The metadata
    /// leader does this, and continues after the call fails or is cancelled. Needs Describe, Alter and AlterConfigs
    /// on the cluster.
    /// </summary>
    /// <param name="progress">Receives the number of replicas left, about every second while there are any.</param>
    /// <exception cref="NoRoomException">The drain has started, but no broker can take some replica now.</exception>
    /// <exception cref="RequestException">The drain was rejected or cancelled, or a move cannot start.</exception>
    public async Task DrainAsync(BrokerId broker, Action<int>? progress = null, CancellationToken token = default)
    {
        string failed = $"cannot drain broker {broker}";
        await _admin.Operations.RunAsync(DrainOperations.Start, new(broker), failed, token).ConfigureAwait(false);
        while (true)
        {
            DrainStatus status = await DescribeAsync(broker, token).ConfigureAwait(false);
            if (status.ReplicasLeft == 0)
                return;
            if (!status.IsStarted)
                throw new RequestException(ErrorCode.NoReassignmentInProgress, failed, "the drain was cancelled");
            if (status.NoDestination is not null)
                throw new NoRoomException(status.NoDestination + Resumes);
            if (status.NoMajority is not null)
                throw new RequestException(ErrorCode.InvalidReplicaAssignment, failed, status.NoMajority + Resumes);
            progress?.Invoke(status.ReplicasLeft);
            await Task.Delay(PollInterval, _client.Options.Clock, token).ConfigureAwait(false);
        }
    }

    /// <summary>Plans a broker's drain, and changes nothing. Needs Describe on the cluster.</summary>
    /// <exception cref="NoRoomException">No broker can take some replica.</exception>
    /// <exception cref="RequestException">
    /// With <see cref="ErrorCode.BrokerIdNotRegistered"/>: the broker is not running and has no replicas.
    /// </exception>
    public async Task<DrainPreview> PreviewAsync(BrokerId broker, CancellationToken token = default) =>
        await DescribeAsync(broker, token).ConfigureAwait(false) switch
        {
            { IsAlive: false, ReplicasLeft: 0 } => throw UnknownBroker(broker),
            { NoDestination: { } cause } => throw new NoRoomException(cause),
            var status => new DrainPreview(
                [.. status.Planned.Select(move => new ReplicaMove(move.Topic, move.Partition, move.Replicas))],
                status.HiddenPlanned),
        };

    /// <summary>Ends a drain and clears the mark. Running moves continue. Needs AlterConfigs on the cluster.</summary>
    /// <exception cref="RequestException">The request was rejected.</exception>
    public Task CancelAsync(BrokerId broker, CancellationToken token = default) => _admin.Operations
        .RunAsync(DrainOperations.Cancel, new(broker), $"cannot cancel the drain of broker {broker}", token);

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
        if (isDraining)
            await ApacheKafka.ThrowIfKafkaAsync(_client, $"cannot mark broker {broker}", token).ConfigureAwait(false);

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

    private static RequestException UnknownBroker(BrokerId broker) => new(
        ErrorCode.BrokerIdNotRegistered,
        "cannot plan the drain",
        $"broker {broker} is not running and has no replicas; check the id");

    private Task<DrainStatus> DescribeAsync(BrokerId broker, CancellationToken token) => _admin.Operations
        .RunAsync(DrainOperations.Describe, new(broker), $"cannot describe the drain of broker {broker}", token);

    private static string Name(BrokerId broker) => broker.Value.ToString(CultureInfo.InvariantCulture);
}
