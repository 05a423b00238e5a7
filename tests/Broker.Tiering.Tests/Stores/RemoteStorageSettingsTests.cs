using Broker.Server.Configuration;

namespace Broker.Tiering.Tests.Stores;

public sealed class RemoteStorageSettingsTests
{
    private const string Minimal =
        """{"broker.id": 1, "data.dir": "/data", "listeners.c.bind": "a:9092", "metadata.voters": "2@b:9192"}""";

    [Theory]
    [InlineData("s3://bucket", "bucket", "")]
    [InlineData("s3://my.bucket/a/b/", "my.bucket", "a/b/")]
    [InlineData("gs://my_bucket/prod", "my_bucket", "prod/")]
    [InlineData("azure://container/prod", "container", "prod/")]
    [InlineData("file:///mnt/cold%20data/", "", "/mnt/cold data")]
    public void A_url_is_split(string url, string bucket, string prefix) =>
        Assert.Equal((bucket, prefix), (StoreLocation.Parse(url)!.Bucket, StoreLocation.Parse(url)!.Prefix));

    [Theory]
    [InlineData("url=s3://user:hunter2@bucket/p", "remote.storage.url: invalid value")]
    [InlineData("url=azure://container?sig=hunter2", "remote.storage.url: invalid value")]
    [InlineData("url=s3://bucket/../p", "remote.storage.url: invalid value")]
    [InlineData("url=file://relative", "remote.storage.url: invalid value")]
    [InlineData("url=file:///data/remote", "inside data.dir")]
    [InlineData("url=azure://container", "Azure needs")]
    [InlineData("url=gs://bucket", "HMAC key")]
    [InlineData("url=s3://bucket endpoint=http://user:hunter2@host", "remote.storage.endpoint: invalid value")]
    [InlineData("url=s3://bucket s3.secret.key=hunter2", "set both")]
    public void A_mistake_is_explained_without_the_secret(string settings, string error)
    {
        string message = Assert.Throws<ConfigurationException>(() => Load(settings)).Message;
        Assert.Contains(error, message);
        Assert.DoesNotContain("hunter2", message);
    }

    [Fact]
    public void Secrets_are_never_shown()
    {
        BrokerOptions options =
            Load("url=file:///data2 s3.access.key=id s3.secret.key=hunter2 azure.connection.string=AccountKey=hunter2");
        Assert.Equal("hunter2", options.RemoteStorage.SecretKey);
        Assert.DoesNotContain("hunter2", $"{options} {options.RemoteStorage} {string.Join(' ', options.Given)}");
    }

    private static BrokerOptions Load(string settings) => BrokerOptionsLoader.Load(
        "test", Minimal, [], [.. settings.Split(' ').Select(setting => $"--remote.storage.{setting}")]);
}
