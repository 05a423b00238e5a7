using System.Diagnostics;

namespace Broker.Cli.Deployment;

/// <summary>Waits until a check finds no obstacle, and prints the obstacles as they appear.</summary>
internal static class Waiting
{
    private const int MaxLines = 8;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(30);

    /// <summary>Returns false after the timeout, having printed what remains.</summary>
    public static async Task<bool> UntilAsync(
        Func<Task<IEnumerable<string>>> findObstacles, TimeSpan timeout, TextWriter progress, CancellationToken token)
    {
        var total = Stopwatch.StartNew();
        var sinceRepeat = Stopwatch.StartNew();
        for (HashSet<string> printed = []; ; await Task.Delay(Pause, token))
        {
            string[] obstacles = [.. await findObstacles()];
            if (obstacles.Length == 0)
                return true;

            bool isOver = total.Elapsed >= timeout;
            if (isOver || sinceRepeat.Elapsed >= RepeatInterval)
            {
                printed.Clear();
                sinceRepeat.Restart();
            }

            // A changed count or time after the subject does not make a new obstacle.
            string[] news = [.. obstacles.Take(MaxLines).Where(each => printed.Add(KindOf(each)))];
            foreach (string obstacle in news)
                progress.WriteLine($"  waiting: {obstacle}");
            if (news.Length > 0 && obstacles.Length > MaxLines)
                progress.WriteLine($"  and {obstacles.Length - MaxLines} more");
            if (isOver)
                return false;
        }
    }

    private static string KindOf(string obstacle) => obstacle.Split(':', 2) is [var subject, var detail]
        ? subject + string.Concat(detail.Where(c => !char.IsAsciiDigit(c)))
        : obstacle;
}
