using System.Diagnostics;
using Amazon.Runtime;
using Amazon.S3;
using Broker.Server.Configuration;

namespace Broker.Tiering.Tests.Stores.External;

public sealed class Minio : StoreServer
{
    private const string Secret = "dummysecret";
    private const string User = "dummy";
    private const string Region = "us-east-1";

    protected override string Missing => "minio on the PATH, or micromamba for scripts/test to install it";

    private static string? Program => Requires.InRepository(".build/minio/bin/minio") ?? Requires.Find("minio");

    private string Endpoint => $"http://127.0.0.1:{Port}";

    internal RemoteStorageOptions OptionsFor(string prefix)
    {
        Require();
        return new RemoteStorageOptions
        {
            Url = $"s3://bucket/{prefix}",
            Endpoint = Endpoint,
            Region = Region,
            AccessKey = User,
            SecretKey = Secret,
        };
    }

    protected override ProcessStartInfo? Command() => Program is { } file
        ? new ProcessStartInfo(file, ["server", $"{Folder}/data", "--address", $"127.0.0.1:{Port}"])
        {
            Environment =
            {
                ["HOME"] = Folder,
                ["MINIO_UPDATE"] = "off",
                ["MINIO_BROWSER"] = "off",
                ["MINIO_ROOT_USER"] = User,
                ["MINIO_ROOT_PASSWORD"] = Secret,
            },
        }
        : null;

    protected override async Task CreateBucketAsync()
    {
        using var client = new AmazonS3Client(
            new BasicAWSCredentials(User, Secret),
            new AmazonS3Config
            {
                ServiceURL = Endpoint,
                AuthenticationRegion = Region,
                ForcePathStyle = true,
                MaxErrorRetry = 0,
                Timeout = TimeSpan.FromSeconds(30),
            });
        if ((await client.ListBucketsAsync()).Buckets is not [_])
            await client.PutBucketAsync("bucket");
    }
}
