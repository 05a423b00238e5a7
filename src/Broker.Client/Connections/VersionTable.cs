using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Connections;

/// <summary>The version of each API that both this client and one broker know best.</summary>
internal sealed class VersionTable
{
    /// <summary>Kafka offers later versions even while <c>inter.broker.protocol.version</c> denies it ids.</summary>
    public const short LastFetchByName = 12;

    private readonly Dictionary<ApiKey, short> _highest = [];
    private HostAndPort _broker;

    /// <summary>Whether the broker has Kafka's feature level, as it does in KRaft mode.</summary>
    public bool IsApacheKafka { get; private set; }

    public static ApiVersionsRequest Request() =>
        new() { ClientSoftwareName = ClientSoftware.Sdk, ClientSoftwareVersion = SdkVersion.Number };

    public void Learn(ApiVersionsResponse response, HostAndPort broker)
    {
        _broker = broker;
        IsApacheKafka = response.SupportedFeatures.Any(feature => feature.Name == "metadata.version");
        foreach (ApiVersionsResponse.ApiVersion served in response.ApiKeys)
        {
            if (ApiCatalogue.TryFind((ApiKey)served.ApiKey, out ApiDescription? known))
            {
                short version = Math.Min(HighestImplemented(known), served.MaxVersion);
                if (version >= LowestImplemented(known) && version >= served.MinVersion)
                {
                    _highest[known.Key] = version;
                }
            }
        }
    }

    /// <exception cref="RequestException">There is none.</exception>
    public short Choose(ApiKey key) =>
        _highest.TryGetValue(key, out short version)
            ? version
            : throw new RequestException(
                ErrorCode.UnsupportedVersion,
                $"{_broker} and this client have no version of {key} in common; upgrade the older one"
            );

    public bool Supports(ApiKey key) => _highest.ContainsKey(key);

    /// <summary>As for its API, except that a request without topic ids needs a version that has names.</summary>
    public short Choose(IRequest request) => Math.Min(Choose(request.ApiKey), request switch
    {
        OffsetCommitRequest commit when commit.Topics.Any(topic => topic.TopicId.IsEmpty) => (short)9,
        FetchRequest fetch when fetch.Topics.Any(topic => topic.TopicId.IsEmpty) => LastFetchByName,
        _ => short.MaxValue,
    });

    // The schemas also cover versions in which requests or responses have another shape or meaning.
    private static short HighestImplemented(ApiDescription api) => api.Key switch
    {
        ApiKey.Produce or ApiKey.Metadata => 12,
        ApiKey.OffsetCommit => 10,
        ApiKey.OffsetFetch => 9,
        ApiKey.DescribeGroups or ApiKey.TxnOffsetCommit => 5,
        ApiKey.AddPartitionsToTxn or ApiKey.AddOffsetsToTxn => 3,
        _ => api.MaxVersion,
    };

    private static short LowestImplemented(ApiDescription api) =>
        api.Key == ApiKey.ListOffsets ? (short)1 : api.FirstServed;
}
