using System.CommandLine;
using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Model.Acls;

namespace Broker.Chaos.Harness.Commands;

/// <summary><c>scripts/chaos rules</c></summary>
internal sealed class RulesCommand : Command
{
    private readonly Option<int> _seed = new("--seed") { Description = "The first seed", DefaultValueFactory = _ => 1 };
    private readonly Option<int> _seeds = new("--seeds")
    {
        Description = "The number of seeds",
        DefaultValueFactory = _ => 3,
    };

    private readonly Option<Step[][]> _steps = new("--steps")
    {
        Description = "Run this sequence instead of the seeds'; may be repeated",
        Arity = ArgumentArity.OneOrMore,
        CustomParser = result =>
        {
            try
            {
                return [.. result.Tokens.Select(each => RuleSearch.Parse(each.Value))];
            }
            catch (FormatException wrong)
            {
                result.AddError(wrong.Message);
                return null;
            }
        },
    };

    private readonly Option<int> _shrink = new("--shrink") { Description = "The most runs to shrink a failure with" };
    private readonly Option<FileInfo> _release = new Option<FileInfo>("--release")
    {
        Description = "Run this release or executable",
    }.AcceptExistingOnly();

    private int _hosts;

    public RulesCommand()
        : base("rules", "Change the rules and routes of AMQP queues at random, and explain every lost message")
    {
        foreach (Option option in new Option[] { _seed, _seeds, _steps, _shrink, _release })
            Options.Add(option);
        SetAction(RunAsync);
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        int first = parsed.GetValue(_seed);
        (int Seed, Step[] Steps)[] sequences = parsed.GetValue(_steps) is [_, ..] given
            ? [.. given.Select(steps => (first, steps))]
            : [.. Enumerable.Range(first, parsed.GetValue(_seeds)).Select(n => (n, RuleSearch.Draw(n)))];
        (Tally tally, int violations) = (new(), 0);
        await ProductionCluster.RunAsync(
            async profile =>
            {
                await using BrokerClient client = BrokerClient.Create(profile.Connection);
                Grant exchanges = Grant.Exchange("rules*", AclOperation.All);
                await client.Acls.CreateAsync([.. exchanges.For(profile.Connection.Sasl!.Username!)], token);
                await using RuleTransport transport = new(profile);
                foreach ((int seed, Step[] steps) in sequences)
                {
                    string? violation = await SearchAsync(transport, seed, steps, parsed.GetValue(_shrink), tally);
                    violations += violation is null ? 0 : 1;
                    Console.WriteLine($"seed {seed}: {violation ?? "ok"}");
                }
            },
            token,
            node => node.Executable = parsed.GetValue(_release) is { } file ? [file.FullName] : node.Executable,
            network: await ProxyNetwork.CreateAsync(ProductionCluster.Brokers));
        Console.WriteLine(tally);
        return violations == 0 ? 0 : 1;
    }

    private async Task<string?> SearchAsync(RuleTransport transport, int seed, Step[] steps, int maxRuns, Tally tally)
    {
        SequenceResult result = await RunAsync(steps);
        return result.Violation is null ? null : await RuleSearch.ShrinkAsync(
            steps, result, async shorter => (await RunAsync(shorter)).Violation, maxRuns,
            $"scripts/chaos {Name} --seed {seed}");

        // Overlapping steps share their model, so they must continue one at a time.
        Task<SequenceResult> RunAsync(Step[] sequence) => Task.Factory.StartNew(
            () => RuleSearch.RunAsync(transport, $"rules{++_hosts}", seed, sequence, tally), CancellationToken.None,
            TaskCreationOptions.None, new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler).Unwrap();
    }
}
