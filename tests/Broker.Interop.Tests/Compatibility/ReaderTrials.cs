using Broker.Interop.Tests.Readers;
using Xunit;

namespace Broker.Interop.Tests.Compatibility;

/// <summary>
/// A member of a group goes where it wants, and the group goes on where it was. It commits before a broker dies: a
/// client may join anew then, and begin at what is committed.
/// </summary>
internal static class ReaderTrials
{
    private const int Records = 10;

    public static IEnumerable<Capability> All { get; } =
    [
        new("manual commits", CommitByHandAsync),
        new("automatic commits", CommitAloneAsync),
        new("seek", SeekAsync),
        new("pause and resume", PauseAsync),
    ];

    private static async Task CommitByHandAsync(Trial trial)
    {
        await trial.FillAsync(1, Records);
        using (Reader first = await trial.ReadAsync())
        {
            await Reader.UntilAsync("all records", () => first.Read.Count == Records, first);
            await first.CommitAsync(0, 4);
            await trial.CommittedAsync(0, 4);
            await trial.LoseBrokerAsync(first);
            await trial.LeaveAsync(first);
        }

        using Reader second = await trial.ReadAsync();
        await Reader.UntilAsync("the records behind the commit", () => trial.CountOf(second) == Records - 4, second);
        Assert.Equal((0, 4), second.Read[0]);
    }

    private static async Task CommitAloneAsync(Trial trial)
    {
        await trial.FillAsync(1, Records);
        using Reader reader = await trial.ReadAsync(commitsAlone: true);
        await Reader.UntilAsync("all records", () => reader.Read.Count == Records, reader);
        await trial.LoseBrokerAsync(reader);
        await trial.AddAsync(trial.Topic, 1, 5);

        // Some clients commit only while they are asked for more.
        Task committed = trial.CommittedAsync(0, Records + 5);
        await Reader.UntilAsync("a commit", () => committed.IsCompleted, reader);
        await committed;
    }

    private static async Task SeekAsync(Trial trial)
    {
        await trial.FillAsync(1, Records);
        using Reader reader = await trial.ReadAsync();
        await Reader.UntilAsync("all records", () => reader.Read.Count == Records, reader);
        await trial.CommitAsync(reader, 0, Records);
        await trial.LoseBrokerAsync(reader);
        await trial.AddAsync(trial.Topic, 1, 1);
        await Reader.UntilAsync("one more", () => reader.Read.Contains((0, Records)), reader);
        await trial.CommitAsync(reader, 0, Records + 1);

        // A member that has just lost its place in the group has to get it back first.
        int before = reader.Read.Count;
        await trial.InsistAsync(async () =>
        {
            await reader.PollAsync();
            await reader.SeekAsync(0, 7);
        });
        await Reader.UntilAsync("the last four again", () => reader.Read.Count == before + 4, reader);
        Assert.Equal([(0, 7), (0, 8), (0, 9), (0, 10)], reader.Read.Skip(before));
    }

    private static async Task PauseAsync(Trial trial)
    {
        await trial.FillAsync(1, Records);
        using Reader reader = await trial.ReadAsync();
        await Reader.UntilAsync("all records", () => reader.Read.Count == Records, reader);

        await trial.CommitAsync(reader, 0, Records);
        await reader.PauseAsync();
        await trial.LoseBrokerAsync(reader);
        await trial.AddAsync(trial.Topic, 1, 5);
        await reader.PollAsync();
        Assert.Equal(Records, reader.Read.Count);

        await reader.ResumeAsync();
        await Reader.UntilAsync("what was written meanwhile", () => trial.CountOf(reader) == Records + 5, reader);
    }
}
