namespace Broker.Model;

/// <summary>A resource that a finding of a health check concerns.</summary>
/// <param name="Type">
/// <c>topic</c>, <c>queue</c>, <c>group</c>, <c>transactional-id</c>, <c>subject</c>, <c>team</c>, <c>principal</c> or
/// <c>broker</c>. Later releases may add types.
/// </param>
/// <param name="Name">The name or id. A trailing <c>*</c> may stand for the varying part of generated names.</param>
/// <param name="Partition">The partition of a topic or queue; null if the finding concerns all of it.</param>
internal sealed record AffectedResource(string Type, string Name, int? Partition = null);
