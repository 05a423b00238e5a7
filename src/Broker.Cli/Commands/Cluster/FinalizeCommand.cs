using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Features;

namespace Broker.Cli.Commands.Cluster;

/// <summary>
/// <c>broker cluster finalize</c>: the last step of an update of all brokers, after which none of them can go back.
/// </summary>
internal sealed class FinalizeCommand : ClientCommand
{
    public FinalizeCommand()
        : base("finalize", "Raise the feature level to the highest that all brokers support; this cannot be undone") =>
        Options.AddAll(CommonOptions.Format(), DryRun.Option());

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        FeatureDescription features = await client.Features.DescribeAsync(token);
        int level = features.SupportedByAll
            ?? throw new UsageException("the brokers did not report `broker.version`, which Apache Kafka lacks");
        string[] older = [.. features.HoldingBack.Select(Told)];
        bool isRaised = features.Level is not { } now || now < level;
        if (await StopsAtAsync(
            $"{(isRaised ? "raise the feature level to" : "keep feature level")} {level}",
            check => check.RaiseFeatureLevelAsync(level)))
        {
            return;
        }

        if (isRaised)
            await client.Features.RaiseAsync(level, token);

        parsed.PrintResult(
            new() { ["level"] = level, ["raised"] = isRaised, ["heldBackBy"] = older.ToJson() },
            $"the cluster is {(isRaised ? "now" : "already")} at feature level {level}");

        if (older.Length == 0)
            return;
        Console.Error.WriteLine(
            $"broker: {string.Join(", ", older)}, which blocks higher levels: upgrade it, then run this again");
        ExitCode = isRaised ? 0 : 1;
    }

    private static string Told(BrokerLevels broker) => broker.Newest is null
        ? $"broker {broker.Broker} did not report its feature levels"
        : $"broker {broker.Broker} supports feature levels {broker.Oldest} to {broker.Newest}";
}
