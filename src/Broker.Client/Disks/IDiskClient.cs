namespace Broker.Client.Disks;

/// <inheritdoc cref="DiskClient"/>
public interface IDiskClient
{
    /// <inheritdoc cref="DiskClient.DescribeAsync"/>
    Task<DiskDescription> DescribeAsync(BrokerDescription broker, CancellationToken token = default);

    /// <inheritdoc cref="DiskClient.SurveyAsync"/>
    Task<DiskSurvey> SurveyAsync(IEnumerable<BrokerDescription> brokers, CancellationToken token = default);
}
