using Broker.Server.Configuration;

namespace Broker.Tiering.Tests.Stores.External;

[Trait("Tier", "Default")]
public sealed class S3StoreTests(Minio minio) : CloudStoreConformance, IClassFixture<Minio>
{
    private protected override RemoteStorageOptions OptionsFor(string prefix) => minio.OptionsFor(prefix);

    private protected override RemoteStorageOptions WithWrongSecret(RemoteStorageOptions options) =>
        options with { SecretKey = WrongSecret };

    private protected override RemoteStorageOptions At(RemoteStorageOptions options, string endpoint) =>
        options with { Endpoint = endpoint };
}
