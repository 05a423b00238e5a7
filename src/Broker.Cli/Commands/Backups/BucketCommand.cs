using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Metadata;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Backups;

/// <summary>A command that reads backups with a broker's configuration, and needs no running cluster.</summary>
internal abstract class BucketCommand : Command
{
    protected BucketCommand(string name, string description)
        : base(name, description)
    {
        BucketOptions bucket = new();
        bucket.AddTo(this);
        SetAction(async (parsed, token) =>
        {
            long? point = bucket.PointOf(parsed);
            BrokerOptions options = bucket.Config.Load(parsed, out _);
            var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);
            using IObjectStore source = Open(options, parsed.GetValue(bucket.From));
            return await RunAsync(parsed, new(options, environment, new(source), point), token);
        });
    }

    protected abstract Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token);

    /// <param name="url">Null for <c>remote.storage.url</c>.</param>
    public static IObjectStore Open(BrokerOptions options, string? url) => ObjectStores.OpenForCommand(
        options, TimeProvider.System, new Random(), url, error => Console.Error.WriteLine($"retrying: {error}"));

    protected static JsonObject ToJson(BackupPoint point, ClusterImage image) =>
        PointText.ToJson(BackupPoints.Summarize(point, image));

    protected static void Print(BackupPoint point, ClusterImage image) =>
        PointText.Print(BackupPoints.Summarize(point, image));

    protected static string Text(DateTimeOffset time) => PointText.Of(time);

    /// <param name="Point">Null for the latest.</param>
    protected sealed record Bucket(
        BrokerOptions Options, BrokerEnvironment Environment, BackupArchive Archive, long? Point);
}
