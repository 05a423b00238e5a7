using Broker.Server.Groups.Classic;

namespace Broker.Server.Groups.Log;

/// <summary>A classic group as stored in its latest record.</summary>
/// <param name="Since">When the group entered this state, in Unix milliseconds; -1 in old records.</param>
internal sealed record StoredGroup(GroupMetadata Metadata, long Since);
