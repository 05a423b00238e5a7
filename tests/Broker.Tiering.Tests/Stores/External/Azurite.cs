using System.Diagnostics;
using Azure.Storage.Blobs;
using Azure.Storage.Sas;
using Broker.Server.Configuration;

namespace Broker.Tiering.Tests.Stores.External;

public sealed class Azurite : StoreServer
{
    public const string Key = "ZHVtbXk=";

    public string SasConnectionString => $"BlobEndpoint={Endpoint};SharedAccessSignature=" + Container
        .GenerateSasUri(BlobContainerSasPermissions.All, DateTimeOffset.UtcNow.AddHours(1)).Query.TrimStart('?');

    protected override string Missing => "azurite: Node.js 22 or later (or micromamba), and npm ci in tests/azurite";

    private string Endpoint => $"http://127.0.0.1:{Port}/dummy";

    private string ConnectionString =>
        $"DefaultEndpointsProtocol=http;AccountName=dummy;AccountKey={Key};BlobEndpoint={Endpoint}";

    private BlobContainerClient Container =>
        new(ConnectionString, "container", new BlobClientOptions { Retry = { MaxRetries = 0 } });

    internal RemoteStorageOptions OptionsFor(string prefix)
    {
        Require();
        return new RemoteStorageOptions { Url = $"azure://container/{prefix}", ConnectionString = ConnectionString };
    }

    protected override ProcessStartInfo? Command()
    {
        if (Requires.InRepository("tests/azurite/node_modules/azurite/dist/src/blob/main.js") is not { } script
            || (Requires.InRepository(".build/node/bin/node") ?? Requires.Find("node")) is not { } node)
        {
            return null;
        }

        string[] arguments =
        [
            script, "--blobHost", "127.0.0.1", "--blobPort", $"{Port}", "--inMemoryPersistence", "--silent",
            "--disableTelemetry", "--skipApiVersionCheck",
        ];
        return new ProcessStartInfo(node, arguments) { Environment = { ["AZURITE_ACCOUNTS"] = $"dummy:{Key}" } };
    }

    protected override Task CreateBucketAsync() => Container.CreateIfNotExistsAsync();
}
