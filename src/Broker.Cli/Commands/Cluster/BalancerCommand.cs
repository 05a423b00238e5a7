using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Moving;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster balancer</c></summary>
internal sealed class BalancerCommand : Command
{
    public BalancerCommand()
        : base("balancer", "Show, preview, pause or enable automatic balancing")
    {
        Subcommands.Add(new Show("status", "Show the state, each broker's load, and the moves with reasons", false));
        Subcommands.Add(new Show("preview", "Show what the balancer would move now, even if it is off", true));
        Subcommands.Add(new Switch("pause", "Start no more moves; running ones finish", (b, t) => b.PauseAsync(t)));
        Subcommands.Add(new Switch("resume", "End a pause", (b, t) => b.ResumeAsync(t)));
        Subcommands.Add(new Switch("enable", "Switch the balancer on", (b, t) => b.SetEnabledAsync(true, t)));
        Subcommands.Add(new Switch("disable", "Switch the balancer off", (b, t) => b.SetEnabledAsync(false, t)));
        Subcommands.Add(new Unpin());
    }

    private sealed class Show : ClientCommand
    {
        private readonly bool _isPreview;
        private readonly Watching _watch;

        public Show(string name, string description, bool isPreview)
            : base(name, description)
        {
            _isPreview = isPreview;
            _watch = AddWatch("Refresh every second until nothing is left to move");
            Options.Add(CommonOptions.Format());
        }

        protected override Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token) =>
            _watch.ShowAsync(
                async () =>
                {
                    BalancerStatus status =
                        await (_isPreview ? client.Balancer.PreviewAsync(token) : client.Balancer.DescribeAsync(token));
                    parsed.Print(BalancerOutput.ResultOf(status, _isPreview));
                    return status is { PlannedMoves: 0, Running.Count: 0 }
                        && (_isPreview || status.State != BalancerState.Waiting);
                },
                parsed,
                token);
    }

    private sealed class Switch : ResultCommand
    {
        private readonly Func<BalancerClient, CancellationToken, Task> _change;

        public Switch(string name, string description, Func<BalancerClient, CancellationToken, Task> change)
            : base(name, description)
        {
            _change = change;
            Options.Add(DryRun.Option());
        }

        protected override async Task<Result?> ExecuteAsync(
            BrokerClient client, ParseResult parsed, CancellationToken token)
        {
            if (await StopsAtAsync($"{Name} the balancer", check => Task.WhenAll(
                check.RequireClusterAsync(AclOperation.AlterConfigs), client.Balancer.DescribeAsync(token))))
            {
                return null;
            }

            await _change(client.Balancer, token);
            return BalancerOutput.StateOf(await client.Balancer.DescribeAsync(token));
        }
    }

    private sealed class Unpin : ResultCommand
    {
        private readonly Argument<string> _topic = new("topic") { Description = "The topic's name" };

        public Unpin()
            : base("unpin", "Let the balancer move a topic's manually placed partitions")
        {
            Arguments.Add(_topic);
            Options.Add(DryRun.Option());
        }

        protected override async Task<Result?> ExecuteAsync(
            BrokerClient client, ParseResult parsed, CancellationToken token)
        {
            string topic = parsed.GetRequiredValue(_topic);
            if (await StopsAtAsync($"unpin the partitions of '{topic}'", check => Task.WhenAll(
                check.RequireClusterAsync(AclOperation.Alter), check.RequireTopicAsync(topic, AclOperation.Describe))))
            {
                return null;
            }

            await client.Balancer.UnpinAsync(topic, token);
            JsonObject json = new() { ["topic"] = topic, ["pinned"] = false };
            return new(json, $"no partition of {topic} is pinned now") { IsLine = true };
        }
    }
}
