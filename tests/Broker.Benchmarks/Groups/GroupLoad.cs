using System.Diagnostics;
using System.Globalization;
using Broker.Client;
using Broker.Client.Connections;
using Broker.Protocol;
using Broker.Protocol.Messages;
using UnreachableException = Broker.Client.UnreachableException;

namespace Broker.Benchmarks.Groups;

/// <summary>
/// Many groups of many members, for scripts/bench groups, which kills a broker meanwhile. Says how long it took until
/// all members were well ("stable SECONDS JOINS"), after its start and after each line "again" of standard input; and
/// for "commit SECONDS" how many commits of offsets were answered in a second, by 64 clients at once.
/// </summary>
internal static class GroupLoad
{
    private const int Committers = 64;
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);

    /// <param name="arguments">Bootstrap servers, groups, members of each, and a topic.</param>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var book = new CoordinatorBook(
            ClientOptions.For(arguments[0]) with { ConnectTimeout = TimeSpan.FromMinutes(1) });
        int groups = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        int each = int.Parse(arguments[2], CultureInfo.InvariantCulture);
        LoadedMember[] members =
            [.. Enumerable.Range(0, groups * each).Select(i => new LoadedMember(book, $"group-{i % groups}"))];
        using var stop = new CancellationTokenSource();
        long begun = Stopwatch.GetTimestamp();
        Task running = Task.WhenAll(members.Select(member => member.RunAsync(stop.Token)));
        await UntilStableAsync(members, begun);
        while (await Console.In.ReadLineAsync() is { Length: > 0 } line)
        {
            if (line == "again")
                await UntilStableAsync(members, Stopwatch.GetTimestamp());
            else
                await CommitAsync(book, arguments[3], int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));
        }

        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return 0;
    }

    private static async Task UntilStableAsync(LoadedMember[] members, long since)
    {
        int joins = members.Sum(member => member.Joins);
        while (members.Any(member => member.Heard <= since))
            await Task.Delay(Look);
        Say($"stable {Stopwatch.GetElapsedTime(since).TotalSeconds:F2} {members.Sum(member => member.Joins) - joins}");
    }

    private static async Task CommitAsync(CoordinatorBook book, string topic, int seconds)
    {
        long begun = Stopwatch.GetTimestamp();
        int[] commits = await Task.WhenAll(Enumerable.Range(0, Committers).Select(async i =>
        {
            int done = 0;
            await using BrokerConnection connection = await book.ConnectAsync($"committer-{i}", CancellationToken.None);
            for (; Stopwatch.GetElapsedTime(begun).TotalSeconds < seconds; done++)
                await CommitAsync(connection, $"committer-{i}", topic, done);
            return done;
        }));
        Say($"commits {commits.Sum() / Stopwatch.GetElapsedTime(begun).TotalSeconds:F0}");
    }

    private static async Task CommitAsync(BrokerConnection connection, string group, string topic, int offset)
    {
        var request = new OffsetCommitRequest { GroupId = group };
        OffsetCommitRequest.OffsetCommitRequestTopic of = request.Topics.Add();
        of.Name = topic;
        of.Partitions.Add().CommittedOffset = offset;
        OffsetCommitResponse answer = await connection.SendAsync(request, TimeSpan.FromMinutes(1), default);
        ErrorCode error = answer.Topics[0].Partitions[0].ErrorCode;
        if (error != ErrorCode.None)
            throw new UnreachableException($"a commit of {group} is answered with {error}");
    }

    private static void Say(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));
}
