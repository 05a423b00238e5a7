using Broker.Protocol;

namespace Broker.Client.Administration;

/// <summary>The errors for operations that Apache Kafka does not have.</summary>
internal static class ApacheKafka
{
    public static RequestException Lacks(string failed) => new(
        ErrorCode.UnsupportedVersion,
        failed,
        "Apache Kafka does not support this; it needs release 1.4.0 or later, after 'broker cluster finalize'");

    /// <summary>For an operation that Kafka would misread: it stores an unknown broker config without effect.</summary>
    public static async Task ThrowIfKafkaAsync(BrokerClient client, string failed, CancellationToken token)
    {
        if (await IsKafkaAsync(client, token).ConfigureAwait(false))
            throw Lacks(failed);
    }

    public static async Task<bool> IsKafkaAsync(BrokerClient client, CancellationToken token)
    {
        var broker = await client.MetadataCache
            .ThroughOutageAsync(client.AdminClient.ConnectToControllerAsync, null, token).ConfigureAwait(false);
        return broker.IsApacheKafka;
    }
}
