using Broker.Client;
using Broker.Protocol;

namespace Broker.Workflows;

/// <summary>Waits until a check finds no obstacle, and reports the obstacles as they appear.</summary>
internal static class Waiting
{
    private const int MaxLines = 8;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(30);

    /// <summary>Whether the error may end without a change to the command.</summary>
    public static bool IsOutage(Exception e) => e is UnreachableException or RequestException
    {
        Code: ErrorCode.RequestTimedOut or ErrorCode.NotController or ErrorCode.NetworkException
            or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator,
    };

    /// <summary>Returns false after the timeout, having reported what remains.</summary>
    public static async Task<bool> UntilAsync(
        Func<Task<IEnumerable<string>>> findObstacles, TimeSpan timeout, Action<string> progress, TimeProvider clock,
        CancellationToken token)
    {
        long began = clock.GetTimestamp(), repeated = began;
        for (HashSet<string> printed = []; ; await Task.Delay(Pause, clock, token))
        {
            string[] obstacles = [.. await findObstacles()];
            if (obstacles.Length == 0)
                return true;

            bool isOver = clock.GetElapsedTime(began) >= timeout;
            if (isOver || clock.GetElapsedTime(repeated) >= RepeatInterval)
            {
                printed.Clear();
                repeated = clock.GetTimestamp();
            }

            // A changed count or time after the subject does not make a new obstacle.
            string[] news = [.. obstacles.Take(MaxLines).Where(each => printed.Add(KindOf(each)))];
            foreach (string obstacle in news)
                progress($"  waiting: {obstacle}");
            if (news.Length > 0 && obstacles.Length > MaxLines)
                progress($"  and {obstacles.Length - MaxLines} more");
            if (isOver)
                return false;
        }
    }

    private static string KindOf(string obstacle) => obstacle.Split(':', 2) is [var subject, var detail]
        ? subject + string.Concat(detail.Where(c => !char.IsAsciiDigit(c)))
        : obstacle;
}
