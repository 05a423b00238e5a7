using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;
using Broker.Server.Services.Configs;

namespace Broker.Server.Routing.Requests;

/// <summary>
/// Reads the static settings of the live brokers for which the metadata has none, once per process. Every release
/// serves DescribeConfigs, so this works below <see cref="FeatureLevel.StaticSettings"/> and during an upgrade.
/// </summary>
/// <param name="tunnels">Those of <paramref name="requests"/>. No other component uses them.</param>
internal sealed class PeerSettingsReader(
    BrokerRequests requests, TunnelPool tunnels, MetadataWatch watch, LiveOptions options, TimeProvider time)
{
    private const int FirstBackoffMs = 100, MaxBackoffMs = 2_000;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await watch.UntilAsync(image => options.UnknownBrokers(image).Count > 0, Timeout.InfiniteTimeSpan, stop);

            // A broker registers before it serves requests.
            for (int backoff = FirstBackoffMs; !await ReadAllAsync(stop); backoff = Math.Min(2 * backoff, MaxBackoffMs))
                await Task.Delay(TimeSpan.FromMilliseconds(backoff), time, stop);
        }
    }

    private async Task<bool> ReadAllAsync(CancellationToken stop)
    {
        ClusterImage image = watch.Image;
        foreach (BrokerId broker in options.UnknownBrokers(image))
            await ReadAsync(image.Brokers[broker], stop);
        return options.UnknownBrokers(watch.Image).Count == 0;
    }

    private async Task ReadAsync(BrokerRegistration broker, CancellationToken stop)
    {
        var request = new DescribeConfigsRequest { IncludeSynonyms = true };
        request.Resources.Add(
            new() { ResourceType = ConfigResource.Broker, ResourceName = $"{broker.Id}", ConfigurationKeys = null });
        CallContext call = CallContext.OfBroker(options.Own.Id, stop) with { Timeout = RequestTimeout };
        BrokerReply<DescribeConfigsResponse> reply = await requests.TryBrokerAsync(
            call, broker.Id, request, 4, () => !options.UnknownBrokers(watch.Image).Contains(broker.Id));
        tunnels.CloseIdle();

        var result = reply.Response?.Results.FirstOrDefault();
        if (result?.ErrorCode == ErrorCode.None)
        {
            // A dynamic config hides the static value, which remains among the synonyms.
            Learn(broker, StaticValues.OfGiven(result.Configs.SelectMany(config => config.Synonyms)
                .Where(each => each is { Source: ConfigSynonym.InConfiguration, Value: not null })
                .DistinctBy(each => each.Name).ToDictionary(each => each.Name, each => each.Value!)));
        }
        else if (reply.IsRefused || result?.ErrorCode == ErrorCode.ClusterAuthorizationFailed)
        {
            // Release 1.0.0 checks ACLs even for another broker.
            Learn(broker, null);
        }
    }

    private void Learn(BrokerRegistration broker, StaticValues? values)
    {
        options.Learn(broker.Id, broker.Process, values);
        watch.DefaultsChanged();
    }
}
