using Broker.Server.Configuration;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Stores.External;

[Trait("Tier", "Default")]
public sealed class AzureStoreTests(Azurite azurite) : CloudStoreConformance, IClassFixture<Azurite>
{
    [Fact]
    public async Task A_shared_access_signature_is_enough()
    {
        using IObjectStore store =
            ObjectStores.OpenPlain(OptionsFor("sas") with { ConnectionString = azurite.SasConnectionString });
        await AccessTest.RunAsync(store, new Random(1), Token);
        Assert.Empty(await KeysAsync(store, ""));
    }

    [Fact]
    public void An_invalid_connection_string_is_not_quoted()
    {
        var options = new RemoteStorageOptions { Url = "azure://container", ConnectionString = "hunter2" };
        var invalid = Assert.Throws<ConfigurationException>(() => ObjectStores.OpenPlain(options));
        Assert.DoesNotContain("hunter2", invalid.ToString());
    }

    private protected override RemoteStorageOptions OptionsFor(string prefix) => azurite.OptionsFor(prefix);

    private protected override RemoteStorageOptions WithWrongSecret(RemoteStorageOptions options) =>
        options with { ConnectionString = options.ConnectionString!.Replace(Azurite.Key, WrongSecret) };

    private protected override RemoteStorageOptions At(RemoteStorageOptions options, string endpoint) =>
        options with { ConnectionString = $"AccountName=dummy;AccountKey={Azurite.Key};BlobEndpoint={endpoint}/dummy" };
}
