using Broker.Chaos.Clusters;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol;

namespace Broker.Chaos.Deployments;

/// <summary>Deletes the topics and groups that a run created. It cannot be cancelled, only time out.</summary>
internal static class Cleanup
{
    /// <summary>Longer than the default session timeout, which keeps a group from being empty.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    public static async Task<RunCheck> RunAsync(ClientOptions connection, OwnedNames names, Progress progress)
    {
        if (names.Topics.Count > 0)
            progress.Say($"deleting the topics and groups {names.Prefix}*");
        using CancellationTokenSource limit = new(Timeout);
        await using BrokerClient client = BrokerClient.Create(connection);
        CancellationToken token = limit.Token;
        string?[] results = await Task.WhenAll(
        [
            .. names.Groups.Select(name => TryAsync("group", name, client.Groups.DeleteAsync, token)),
            .. names.ShareGroups.Select(name => TryAsync("queue", name, DeleteQueueAsync, token)),
            .. names.Topics.Select(name => TryAsync("topic", name, DeleteTopicAsync, token)),
        ]);
        List<string> left = [.. results.OfType<string>()];
        left.ForEach(progress.Say);
        return new RunCheck("cleanup-failed", "A topic or group of the run could not be deleted", left.Count, left)
        {
            IsError = true,
        };

        Task DeleteTopicAsync(string name, CancellationToken until) =>
            client.Admin.DeleteTopicAsync(name, force: true, until);

        async Task DeleteQueueAsync(string name, CancellationToken until)
        {
            await client.Configs.ReplaceAsync(ConfigResourceType.Group, name, new Dictionary<string, string?>(), until);
            await client.Queues.DeleteAsync(name, until);
        }
    }

    /// <returns>Null if it is gone, or else what the operator must do.</returns>
    private static async Task<string?> TryAsync(
        string kind, string name, Func<string, CancellationToken, Task> delete, CancellationToken token)
    {
        string cause = "timed out";
        do
        {
            try
            {
                await delete(name, token);
                return null;
            }
            catch (RequestException gone) when (
                gone.Code is ErrorCode.UnknownTopicOrPartition or ErrorCode.GroupIdNotFound)
            {
                return null;
            }
            catch (RequestException denied) when (denied.Code is ErrorCode.TopicAuthorizationFailed
                or ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicDeletionDisabled or ErrorCode.InvalidRequest
                or ErrorCode.UnsupportedVersion)
            {
                cause = denied.Message;
                break;
            }
            catch (Exception failure)
                when (failure is RequestException or UnreachableException or IOException or OperationCanceledException)
            {
                cause = failure is OperationCanceledException ? cause : failure.Message;
            }
        }
        while (await Deadline.SleepAsync(RetryInterval, token));

        return $"{name} may be left ({cause}); remove it with: broker {kind} delete {name}";
    }
}
