using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Exporting;

namespace Broker.Workflows.Migration.Copying;

/// <summary>The workflow of <c>migrate cancel</c>. It needs no source, which may be gone.</summary>
internal sealed class CopyCancellation(BrokerClient client, TopicSelection selection, CancellationToken token)
{
    private readonly CopyRequests _requests = new(client, token);

    /// <summary>Whether the topics are opened with the records that they have, instead of deleted.</summary>
    public bool KeepsData { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>Returns the topics whose copies it has ended, or would end, and what is left.</summary>
    public async Task<(string[] Topics, string[] Problems)> RunAsync()
    {
        CopyState[] copies = await ListAsync();
        Dictionary<string, string> refusals = IsDryRun ? []
            : KeepsData ? await _requests.ChangeAsync(CopyAction.Release, copies)
            : await DeleteAsync(copies);
        foreach (CopyState left in IsDryRun ? [] : await ListAsync())
            refusals.TryAdd(left.Topic, "a running 'broker migrate copy' has claimed it; stop that, and cancel again");

        Visibility? visible = await ExportVisibility.DescribeAsync(client, new([.. selection.Prefixes], []), token);
        string[] hidden = visible?.Hidden.HasFlag(ListedKinds.Topics) == true
            ? ["the target has topics that this user cannot see; grant it Describe on them, or pass --prefix"]
            : [];
        string[] refused = IsDryRun && KeepsData && copies is not []
            ? await CutoverForecast.CheckLevelAsync(new(client, null, token))
            : [];
        return (
            [.. copies.Select(each => each.Topic).Except(refusals.Keys)],
            [.. refusals.Select(each => $"topic '{each.Key}': {each.Value}"), .. hidden, .. refused]);
    }

    private async Task<CopyState[]> ListAsync() =>
    [
        .. (await _requests.ListAsync()).Values
            .Where(each => each.CutoverEnd is null && selection.Includes(each.Topic))
            .OrderBy(each => each.Topic, StringComparer.Ordinal),
    ];

    // By id, so that no topic is deleted that has replaced a copy. No cutover can follow the first step.
    private async Task<Dictionary<string, string>> DeleteAsync(CopyState[] copies)
    {
        Dictionary<string, string> refusals = await _requests.ChangeAsync(CopyAction.Abandon, copies);
        copies = Array.FindAll(copies, each => !refusals.ContainsKey(each.Topic));
        foreach (CopyState[] chunk in copies.Chunk(ClusterState.BatchSize))
        {
            DeleteTopicsRequest request = new() { TimeoutMs = 20_000 };
            foreach (CopyState copy in chunk)
                request.Topics.Add(new() { Name = null, TopicId = new(copy.Id) });
            DeleteTopicsResponse response = await client.SendToControllerAsync(request, token);
            foreach ((CopyState copy, var result) in chunk.Zip(response.Responses))
            {
                if (result.ErrorCode is not (ErrorCode.None or ErrorCode.UnknownTopicId))
                    refusals[copy.Topic] = result.ErrorMessage ?? ErrorText.MessageFor(result.ErrorCode);
            }
        }

        await _requests.ChangeAsync(CopyAction.Resume, copies.Where(each => refusals.ContainsKey(each.Topic)));
        return refusals;
    }
}
