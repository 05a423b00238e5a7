using System.Text.Json.Nodes;
using Broker.Cli.Commands.Queues;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Lag;

namespace Broker.Cli.Commands.Groups;

/// <summary>The lag that the brokers have measured, as the commands for groups and queues print it.</summary>
/// <param name="list">Null if the brokers do not measure it, or did not report it.</param>
internal sealed class GroupLags(LagList? list, string? warning = null)
{
    public static readonly string[] Columns = ["LAG", "OLDEST", "TREND", "RETENTION LEFT"];

    /// <summary>A little longer than a broker waits for its peers.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    private readonly Dictionary<string, TotalLag> _groups = (list?.Groups ?? []).ToDictionary(each => each.Group);

    public string? Warning => warning;

    /// <summary>The rest of a list or description is still worth printing if this fails.</summary>
    /// <param name="group">Null for all.</param>
    public static async Task<GroupLags> ReadAsync(BrokerClient client, string? group, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(Timeout);
        try
        {
            return new(await client.AdminClient.Operations.TryRunAsync(
                LagOperations.List, new(group), "the lag is unknown", limit.Token));
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            return new(null);
        }
        catch (Exception e) when (e is RequestException or UnreachableException)
        {
            return new(null, $"broker: {e.Message}");
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            return new(null, "broker: the lag is unknown: the brokers did not report it in time");
        }
    }

    public string[] Cells(string group) => _groups.GetValueOrDefault(group) is { } found
        ?
        [
            QueueFigures.Text(found.Lag), Duration(found.Status?.AgeMs), Words(found.Status?.Trend),
            Duration(found.Status?.RetentionLeftMs),
        ]
        : ["-", "-", "-", "-"];

    /// <summary>Null if nothing is known, or there is nothing to report.</summary>
    public string? Line(string group)
    {
        if (_groups.GetValueOrDefault(group) is not { Status: { } status } found
            || status is { Trend: LagStatus.CaughtUp, Skipped: 0 })
        {
            return null;
        }

        return $"lag {found.Lag}  oldest {Duration(status.AgeMs)}  trend {Words(status.Trend)}"
            + (status.RetentionLeftMs is { } left ? $"  retention left {Duration(left)}" : "")
            + (status.Skipped > 0 ? $"  skipped {status.Skipped}" : "");
    }

    public JsonObject AddTo(JsonObject json, string group)
    {
        TotalLag? found = _groups.GetValueOrDefault(group);
        json["lag"] = found?.Lag;
        json["lagStatus"] = found?.Status is not { } status ? null : new JsonObject
        {
            ["ageMs"] = status.AgeMs,
            ["trend"] = status.Trend,
            ["retentionLeftMs"] = status.RetentionLeftMs,
            ["skipped"] = status.Skipped,
        };
        return json;
    }

    private static string Words(string? trend) => trend?.Replace('_', ' ') ?? "-";

    // A retention may be longer than any TimeSpan.
    private static string Duration(long? ms) =>
        QueueFigures.Duration(ms is { } known ? TimeSpan.FromSeconds(Math.Min(known / 1000, int.MaxValue)) : null);
}
