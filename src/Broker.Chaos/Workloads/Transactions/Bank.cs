using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Workloads.Transactions;

/// <summary>
/// Some clients ask for transfers and look at the accounts. Others are members of a group that carries the transfers
/// out: each transaction consumes requests and changes accounts. In the end every request was carried out once, and the
/// accounts hold together what they held at first: nothing.
/// </summary>
internal sealed class Bank : IWorkload
{
    private const string Requests = "transfers";
    private const int RequestPartitions = 3;
    private const string Accounts = "accounts";
    private const int AccountCount = 4;
    private const int Clerks = 4;
    private const double ChanceToTakeBack = 0.05;
    private const double ChanceToLeave = 0.005;

    private readonly ValueCounter _requests = new();
    private readonly KnownOffsets _known = new();
    private Ledger _ledger = new([]);

    public string Name => "bank";

    public string? ReasonAgainst(IClientLibrary library) => library.LacksGroups ?? library.LacksTransactions;

    public async Task PrepareAsync(Stage stage, CancellationToken token)
    {
        await stage.CreateTopicAsync(stage.Names.Topic(Requests), RequestPartitions, token);
        ImmutableArray<int> accounts = await stage.CreateTopicAsync(stage.Names.Topic(Accounts), AccountCount, token);
        _ledger = new Ledger([.. accounts.Select(key => stage.Keys[key])]);
        stage.Recorder.Record(
            Operation.Nemesis, OperationType.Info, Functions.Accounts, new Keys(_ledger.Keys(stage.Keys)));
    }

    public Task PlayAsync(Stage stage, int client, CancellationToken until) =>
        client < Clerks ? CarryOutAsync(stage, client, until) : AskAsync(stage, client, until);

    public async Task ReadBackAsync(Stage stage, CancellationToken token)
    {
        await using (Clerk last = NewClerk(stage, "last"))
        {
            await last.FinishAsync(_known.Of(Enumerable.Range(0, RequestPartitions)), token);
        }

        await LastWords.SayAsync(stage, _ledger.Keys(stage.Keys), _ledger.NextOfNothing, _known, token);
        await FinalReads.RunAsync(stage, _known.ToDictionary(), token);
    }

    private async Task AskAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using QueueClient asking = new(stage, _requests, _known);
        await stage.TakeTurnsAsync(
            () => !asking.IsAssigned ? asking.AssignAsync(_ledger.Keys(stage.Keys))
                : dice.Next(2) == 0 ? asking.SendAsync(dice.Next(RequestPartitions))
                : asking.PollAsync(),
            until);
    }

    private async Task CarryOutAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using Clerk clerk = NewClerk(stage, $"{client}");
        await stage.TakeTurnsAsync(
            () => !clerk.IsSubscribed ? clerk.SubscribeAsync()
                : dice.NextDouble() < ChanceToLeave ? clerk.LeaveAsync()
                : clerk.CarryOutAsync(commit: dice.NextDouble() >= ChanceToTakeBack),
            until);
    }

    private Clerk NewClerk(Stage stage, string name) => new(stage, name, stage.Names.Topic(Requests), _ledger, _known);
}
