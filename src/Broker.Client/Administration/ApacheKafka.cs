using Broker.Protocol;

namespace Broker.Client.Administration;

/// <summary>The errors for operations that Apache Kafka does not have.</summary>
internal static class ApacheKafka
{
    private const string Lacks = "Apache Kafka does not support this";

    /// <summary>For an operation that the broker does not know, because it is Kafka or an older release.</summary>
    /// <param name="ifOlder">The cause and remedy for an older release.</param>
    public static RequestException OrOlder(string failed, string ifOlder) =>
        new(ErrorCode.UnsupportedVersion, failed, $"{ifOlder}. {Lacks}");

    /// <summary>For an operation that Kafka would misread: it stores an unknown broker config without effect.</summary>
    public static async Task ThrowIfKafkaAsync(
        BrokerClient client, string failed, CancellationToken token, ErrorCode code = ErrorCode.UnsupportedVersion)
    {
        if (await IsKafkaAsync(client, token).ConfigureAwait(false))
            throw new RequestException(code, failed, Lacks);
    }

    public static async Task<bool> IsKafkaAsync(BrokerClient client, CancellationToken token)
    {
        var broker = await client.MetadataCache
            .ThroughOutageAsync(client.AdminClient.ConnectToControllerAsync, null, token).ConfigureAwait(false);
        return broker.IsApacheKafka;
    }
}
