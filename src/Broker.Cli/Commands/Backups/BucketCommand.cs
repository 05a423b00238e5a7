using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Serving;
using Broker.Cli.Output;
using Broker.Metadata;
using Broker.Model;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Backups;

/// <summary>A command that reads backups with a broker's configuration, and needs no running cluster.</summary>
internal abstract class BucketCommand : Command
{
    private readonly ConfigOptions _config = new();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    private readonly Option<string> _from = new("--from")
    {
        Description = "The URL of the backups, if it is not remote.storage.url",
    };

    private readonly Option<long?> _point = new("--point")
    {
        Description = "The number of a backup point; default: the latest",
    };

    protected BucketCommand(string name, string description)
        : base(name, description)
    {
        _config.AddTo(this);
        Options.Add(_from);
        Options.Add(_point);
        Options.Add(_format);
        SetAction(async (parsed, token) =>
        {
            long? point = parsed.GetValue(_point);
            if (point < 1)
                throw new UsageException($"--point {point}: expected a number from 'broker backup list'");

            BrokerOptions options = _config.Load(parsed, out _);
            var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);
            using IObjectStore source = Open(options, parsed.GetValue(_from));
            bool isJson = parsed.GetValue(_format) == OutputFormat.Json;
            return await RunAsync(parsed, new Bucket(options, environment, new(source), point, isJson), token);
        });
    }

    protected abstract Task<int> RunAsync(ParseResult parsed, Bucket bucket, CancellationToken token);

    /// <param name="url">Null for <c>remote.storage.url</c>.</param>
    public static IObjectStore Open(BrokerOptions options, string? url) => ObjectStores.OpenForCommand(
        options, TimeProvider.System, new Random(), url, error => Console.Error.WriteLine($"retrying: {error}"));

    protected static JsonObject ToJson(BackupPoint point, ClusterImage image) => new()
    {
        ["number"] = point.Number,
        ["time"] = point.Time,
        ["cluster"] = point.Cluster.ToString(),
        ["topics"] = image.Topics.Count,
        ["partitions"] = image.Topics.Values.Sum(topic => topic.Partitions.Count),
        ["users"] = UsersOf(image),
        ["acls"] = image.Access.Acls.Count,
        ["quotas"] = image.Access.Quotas.Count,
        ["openTransactions"] = OpenTransactionsOf(point),
        ["untieredBytes"] = point.Partitions.Values.Sum(partition => partition.Bytes),
        ["lastCompletePoint"] = point.LastComplete ?? point.Number,
        ["isUnproven"] = point.IsUnproven,
        ["carriedPartitions"] = point.Carried.Select(each => new JsonObject
        {
            ["topic"] = CarriedCuts.NameOf(image, each.Key).Topic,
            ["partition"] = each.Key.Index,
            ["time"] = each.Value,
        }).ToJson(),
    };

    protected static void Print(BackupPoint point, ClusterImage image)
    {
        long age = Math.Max(0, (long)(DateTimeOffset.UtcNow - point.Time).TotalSeconds);
        Console.WriteLine($"Backup point {point.Number} of cluster {point.Cluster}");
        Console.WriteLine($"  taken:             {Text(point.Time)}, {age} s ago");
        Console.WriteLine(
            $"  topics:            {image.Topics.Count}, with "
            + $"{CountText.Of(image.Topics.Values.Sum(topic => topic.Partitions.Count), "partition")}");
        Console.WriteLine(
            $"  access:            {CountText.Of(UsersOf(image), "user")}, "
            + $"{CountText.Of(image.Access.Acls.Count, "ACL")}, {CountText.Of(image.Access.Quotas.Count, "quota")}");
        Console.WriteLine($"  open transactions: {OpenTransactionsOf(point)}, which a restore aborts");
        Console.WriteLine($"  untiered data:     {ByteText.Of(point.Partitions.Values.Sum(each => each.Bytes))}");
        foreach (var carried in point.Carried.GroupBy(each => each.Value, each => each.Key).OrderBy(each => each.Key))
        {
            Console.WriteLine(
                $"  without a leader:  {CarriedCuts.Describe(image, carried)}, as of {Text(carried.Key)}");
        }

        if (point.IsUnproven)
            Console.WriteLine("  unproven:          it may hold a part of a transaction, or lack schemas");
        if (point.LastComplete is { } complete)
            Console.WriteLine($"  complete point:    {complete} is the latest with all partitions from one moment");
    }

    protected static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static int UsersOf(ClusterImage image) => image.Access.Credentials.DistinctBy(each => each.User).Count();

    private static int OpenTransactionsOf(BackupPoint point) =>
        point.Partitions.Values.SelectMany(partition => partition.OpenProducers).Distinct().Count();

    /// <param name="Point">Null for the latest.</param>
    protected sealed record Bucket(
        BrokerOptions Options, BrokerEnvironment Environment, BackupArchive Archive, long? Point, bool IsJson);
}
