using System.Globalization;

namespace Broker.Server.Transactions;

/// <summary>
/// A transactional id that ends in a checkpoint number, such as Flink's <c>PREFIX-SUBTASK-CHECKPOINT</c>.
/// </summary>
/// <param name="Job">The text before the subtask's number, or before the checkpoint's if there is no subtask.</param>
/// <param name="Series">The text before the checkpoint's number.</param>
internal readonly record struct CheckpointId(string Job, string Series, long Checkpoint)
{
    /// <summary>A lower or zero-padded number on its own usually names an instance, as in <c>payments-3</c>.</summary>
    private const int MinWithoutSubtask = 100;

    /// <summary>Null if the id has another form, or is one of the broker's own.</summary>
    public static CheckpointId? Parse(string id)
    {
        if (id.StartsWith("__routed-", StringComparison.Ordinal) || Split(id) is not var (series, checkpoint))
            return null;
        if (Split(id.AsSpan(0, series - 1)) is var (job, _))
            return new CheckpointId(id[..job], id[..series], checkpoint);
        bool isCounter = checkpoint >= MinWithoutSubtask && id[series] != '0';
        return isCounter ? new CheckpointId(id[..series], id[..series], checkpoint) : null;
    }

    private static (int PrefixLength, long Number)? Split(ReadOnlySpan<char> text)
    {
        int separator = text.LastIndexOfAnyExceptInRange('0', '9');
        ReadOnlySpan<char> digits = text[(separator + 1)..];
        return separator >= 0 && !char.IsLetter(text[separator])
            && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? (separator + 1, number)
            : null;
    }
}
