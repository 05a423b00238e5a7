using Broker.Client.Connections;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Features;

/// <summary>
/// Refuses admin operations on a cluster below the feature level of release 1.4.0. Its brokers would ignore parts of a
/// request, or omit parts of a response. Kafka's requests are not affected, so the cluster can still be finalized.
/// </summary>
internal static class LevelFloor
{
    public const int Level = 13;

    /// <returns>The cluster's level if it is too low. Null otherwise, and for Apache Kafka.</returns>
    public static int? FindLowerLevel(ApiVersionsResponse response)
    {
        int? supported = response.SupportedFeatures.FirstOrDefault(each => each.Name == FeatureClient.Feature)
            ?.MaxVersion;
        int? finalized = response.FinalizedFeatures.FirstOrDefault(each => each.Name == FeatureClient.Feature)
            ?.MaxVersionLevel;

        // A broker without metadata does not know the level, and a release after 1.4.0 raises it by itself.
        int? level = finalized is not null && response.FinalizedFeaturesEpoch > 0 ? finalized : supported;
        return supported <= Level && level < Level ? level : null;
    }

    /// <param name="failed">Begins the message of the error.</param>
    public static async Task RequireAsync(
        BrokerConnection connection, string failed, TimeSpan timeout, CancellationToken token)
    {
        if (!connection.WasBelowLevelFloor)
            return;

        // The cluster may have been finalized since the connection was opened.
        ApiVersionsResponse now =
            await connection.SendAsync(VersionTable.Request(), timeout, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(now.ErrorCode, failed, null);
        if (FindLowerLevel(now) is { } level)
        {
            throw new RequestException(
                ErrorCode.UnsupportedVersion,
                failed,
                $"the cluster is at feature level {level}, and this release needs {Level}. Upgrade all brokers to "
                + "1.4.0 with that release's tools and run 'broker cluster finalize', or stop all brokers and start "
                + "them with this release")
            {
                IsBelowLevelFloor = true,
            };
        }
    }
}
