using System.Globalization;
using Broker.Model;
using Broker.Raft.Tests.Clusters;

namespace Broker.Raft.Tests.Transcripts;

/// <summary>
/// The commands of a transcript. Its group starts asleep, led by replica 1, with one entry. Each command prints the
/// messages that it causes, unless it starts with "quietly". The election timeout is 12 to 23 ticks.
/// </summary>
internal sealed class ScriptedGroup
{
    private readonly List<string> _output = [];
    private readonly HashSet<Node> _paused = [];

    /// <summary>The ticks for which a replica's owner has not heard the broker of another.</summary>
    private readonly Dictionary<(Node At, BrokerId Peer), int> _silence = [];
    private Group _group = null!;
    private bool _showsMessages;

    public List<string> Run(string[] command)
    {
        _output.Clear();
        _showsMessages = command[0] is not ("quietly" or "group");
        Execute(command[0] == "quietly" ? command[1..] : command);
        _group.Settle();
        return _output;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static string Describe(in RaftMessage message) => message switch
    {
        { Kind: MessageKind.Append } => $"Append {message.PrevIndex + 1}..{message.LastIndex}",
        { Kind: MessageKind.AppendReply, Rejected: false } => $"AppendReply {message.Match}",
        { Kind: MessageKind.Heartbeat, Sleep: true, ReadRound: 0 } => $"sleep notice, commit {message.Commit}",
        { Kind: MessageKind.Heartbeat, Sleep: true } => $"sleep offer, commit {message.Commit}",
        { Kind: MessageKind.HeartbeatReply, Sleep: true } => "sleep accepted",
        { Kind: MessageKind.Wake, Rejected: true } => "Wake, resigned",
        _ => $"{message.Kind}{(message.Rejected ? ", rejected" : "")}{(message.Abstains ? ", abstains" : "")}",
    };

    private static string Describe(Node node) => !node.IsUp
        ? $"{node.Id}: down"
        : $"{node.Id}: {node.Core.Role}, term {node.Core.CurrentTerm}, commit {node.Core.CommitIndex}"
            + (node.Core.Role == RaftRole.Follower && node.Core.Leader == BrokerId.None ? ", no leader" : "")
            + (node.Core.IsAsleep ? ", asleep" : "");

    private void Execute(string[] command)
    {
        Action action = command switch
        {
            ["group", "of", var size] => () => Create(Number(size)),
            ["tick", var ticks] => () => Tick(Number(ticks)),
            ["status"] => () => _output.AddRange(_group.Nodes.Select(Describe)),
            ["propose", "on", var id] => () => _group.Propose(Number(id)),
            ["read", "on", var ids] => () => Each(ids, node => node.Core.ReadIndex(1)),
            ["reads", "on", var ids] => () => Each(ids, node => _output.AddRange(
                node.Reads.Select(read => read.Index is { } index ? $"confirmed at {index}" : "failed"))),
            ["cut", var from, "to", var to] => () => _group.Cut(message =>
                Nodes(from).Any(node => node.Id == message.From) && Nodes(to).Any(node => node.Id == message.To)),
            ["lose", "notices"] => () => _group.Cut(message => message is { Sleep: true, ReadRound: 0 }),
            ["heal"] => () => _group.Mend(),
            ["broker", var id, "silent", "at", var ids] => () => Each(ids, node => Silence(node, new(Number(id)))),
            ["broker", var id, "returns", "at", var ids] => () => Each(ids, node => Return(node, new(Number(id)))),
            ["broker", var id, "gone", "at", var ids] => () => Each(ids, node => node.Core.PeerGone(new(Number(id)))),
            ["session", "from", var id, "ends", "at", var ids] =>
                () => Each(ids, node => node.Core.PeerLost(new(Number(id)), _ => 0)),
            ["pause", var ids] => () => _paused.UnionWith(Nodes(ids)),
            ["resume", var ids] => () => _paused.ExceptWith(Nodes(ids)),
            ["busy", var ids] => () => Each(ids, node => SetBusy(node, true)),
            ["idle", var ids] => () => Each(ids, node => SetBusy(node, false)),
            ["quarantine", var ids] => () => Each(ids, node => node.Core.Quarantine()),
            ["replace", "leader", "by", var ids] => () => Each(ids, node => node.Core.ReplaceLeader()),
            ["broker", var id, "overdue", "at", var ids] =>
                () => Each(ids, node => _silence[(node, new(Number(id)))] = RaftOptions.Default.ElectionTicks),
            ["close", var ids] => () => Close(ids),
            _ => throw new FormatException($"Unknown command: {string.Join(' ', command)}"),
        };
        action();
    }

    private void Create(int voters)
    {
        _group = new Group(voters) { Observer = Print };
        foreach (Node node in _group.Nodes)
        {
            (node.MaySleep, node.Core.SleepsEarly) = (true, true);
            node.Core.IsOffline = peer => _silence.ContainsKey((node, peer));
        }

        _group.Elect(1);
        _group.TickUntil(() => _group.Nodes.All(node => node.Core.IsAsleep));
    }

    private void Print(RaftMessage message, bool isLost)
    {
        if (_showsMessages)
            _output.Add($"{message.From}->{message.To} {Describe(message)}{(isLost ? " (lost)" : "")}");
    }

    private void Tick(int ticks)
    {
        for (int i = 0; i < ticks; i++)
        {
            foreach (Node node in _group.Nodes.Where(node => node.IsUp).Except(_paused))
                node.Tick();
            _group.Settle();
        }
    }

    private void Silence(Node node, BrokerId peer)
    {
        _silence[(node, peer)] = RaftOptions.Default.ElectionTicks;
        node.Core.PeerLost(peer, broker => _silence.GetValueOrDefault((node, broker)));
    }

    private void Return(Node node, BrokerId peer)
    {
        _silence.Remove((node, peer));
        node.Core.PeerReturned(peer);
    }

    private static void SetBusy(Node node, bool isBusy)
    {
        node.IsBusy = isBusy;
        node.Core.WakeLocally();
    }

    // The replica ends, while its broker keeps sending heartbeats.
    private void Close(string ids)
    {
        Each(ids, node => node.Core.End());
        _group.DeliverOnce();
        Array.ForEach(Nodes(ids), node => node.Crash());
    }

    private Node[] Nodes(string ids) => [.. ids.Split(',').Select(id => _group[Number(id)])];

    private void Each(string ids, Action<Node> action) =>
        Array.ForEach(Nodes(ids), node => node.Input(() => action(node)));
}
