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
        private readonly Option<OutputFormat> _format = CommonOptions.Format();

        public Show(string name, string description, bool isPreview)
            : base(name, description)
        {
            _isPreview = isPreview;
            _watch = AddWatch("Refresh every second until nothing is left to move");
            Options.Add(_format);
        }

        protected override Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token) =>
            _watch.ShowAsync(
                async () =>
                {
                    BalancerStatus status =
                        await (_isPreview ? client.Balancer.PreviewAsync(token) : client.Balancer.DescribeAsync(token));
                    BalancerOutput.Print(status, _isPreview, parsed.GetValue(_format));
                    return status is { PlannedMoves: 0, Running.Count: 0 }
                        && (_isPreview || status.State != BalancerState.Waiting);
                },
                parsed,
                token);
    }

    private sealed class Switch : ClientCommand
    {
        private readonly Func<BalancerClient, CancellationToken, Task> _change;
        private readonly Option<OutputFormat> _format = CommonOptions.Format();

        public Switch(string name, string description, Func<BalancerClient, CancellationToken, Task> change)
            : base(name, description)
        {
            _change = change;
            Options.AddAll(_format, DryRun.Option());
        }

        protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
        {
            if (await StopsAtAsync($"{Name} the balancer", check => Task.WhenAll(
                check.RequireClusterAsync(AclOperation.AlterConfigs), client.Balancer.DescribeAsync(token))))
            {
                return;
            }

            await _change(client.Balancer, token);
            BalancerOutput.PrintState(await client.Balancer.DescribeAsync(token), parsed.GetValue(_format));
        }
    }

    private sealed class Unpin : ClientCommand
    {
        private readonly Argument<string> _topic = new("topic") { Description = "The topic's name" };
        private readonly Option<OutputFormat> _format = CommonOptions.Format();

        public Unpin()
            : base("unpin", "Let the balancer move a topic's manually placed partitions")
        {
            Arguments.Add(_topic);
            Options.AddAll(_format, DryRun.Option());
        }

        protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
        {
            string topic = parsed.GetRequiredValue(_topic);
            if (await StopsAtAsync($"unpin the partitions of '{topic}'", check => Task.WhenAll(
                check.RequireClusterAsync(AclOperation.Alter), check.RequireTopicAsync(topic, AclOperation.Describe))))
            {
                return;
            }

            await client.Balancer.UnpinAsync(topic, token);
            Console.WriteLine(parsed.GetValue(_format) == OutputFormat.Json
                ? Json.Line(new JsonObject { ["topic"] = topic, ["pinned"] = false })
                : $"no partition of {topic} is pinned now");
        }
    }
}
