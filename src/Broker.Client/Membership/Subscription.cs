using System.Text.RegularExpressions;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Membership;

/// <summary>
/// The topics that a member subscribes to, and their metadata. Patterns are matched here, so that they have .NET syntax
/// in both protocols. Used by the member's loop; only <see cref="Filter"/> is set from other threads.
/// </summary>
internal sealed class Subscription(
    ClientOptions options, ConsumerOptions settings, MetadataCache metadata, InitialPartitions? initial = null)
{
    private readonly ILogger _log = options.CreateLogger();
    private readonly HashSet<string> _reportedMissing = [];
    private volatile TopicFilter _filter = new([], null);
    private TopicFilter? _resolved;
    private long _nextRefresh;

    public TopicFilter Filter { get => _filter; set => _filter = value; }

    public string[] Topics { get; private set; } = [];

    public ClusterSnapshot Cluster => metadata.Current;

    public void Invalidate() => _nextRefresh = 0;

    public Task<ClusterSnapshot> DescribeAsync(IEnumerable<string> topics, CancellationToken token) =>
        metadata.RefreshAsync(topics, token);

    public async Task RefreshIfDueAsync(CancellationToken token)
    {
        TopicFilter filter = Filter;
        if (filter == _resolved && !Deadlines.HasPassed(options, _nextRefresh))
            return;
        try
        {
            Topics = filter.Pattern is null ? filter.Topics : await MatchAsync(filter.Pattern, token)
                .ConfigureAwait(false);
            ClusterSnapshot cluster = await DescribeAsync(Topics, token).ConfigureAwait(false);
            string[] missing = [.. Topics.Where(cluster.Errors.ContainsKey)];
            foreach (string topic in missing)
            {
                ErrorCode code = cluster.Errors[topic];
                if (!Retriable.Is(code))
                    throw new RequestException(code, $"topic '{topic}' can't be read");
                if (_reportedMissing.Add(topic))
                    _log.WaitingForTopic(topic, ErrorText.MessageFor(code));
                options.ReportWait($"topic '{topic}'", code);
            }

            initial?.Observe(Topics, cluster, isNewSubscription: filter != _resolved);
            _resolved = filter;
            _nextRefresh = missing.Length > 0 ? 0 : Deadlines.After(options, settings.SubscriptionRefreshInterval);
        }
        catch (UnreachableException) when (Topics.Length > 0)
        {
            // The heartbeat that follows decides whether the member is still in its group.
        }
    }

    private async Task<string[]> MatchAsync(Regex pattern, CancellationToken token)
    {
        MetadataRequest request = new() { Topics = null, AllowAutoTopicCreation = false };
        MetadataResponse response = await metadata.AskAnyAsync(request, token).ConfigureAwait(false);
        IEnumerable<string> names = response.Topics.Where(topic => !topic.IsInternal).Select(topic => topic.Name!);
        return [.. names.Where(name => pattern.IsMatch(name)).Order(StringComparer.Ordinal)];
    }
}

internal sealed record TopicFilter(string[] Topics, Regex? Pattern);
