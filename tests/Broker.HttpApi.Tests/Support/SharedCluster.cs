namespace Broker.HttpApi.Tests.Support;

[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedCluster : ICollectionFixture<ApiCluster>;
