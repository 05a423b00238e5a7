namespace Broker.Protocol.Admin.Protecting;

/// <summary>The result of adding or lifting a protection.</summary>
/// <param name="Changed">False if nothing had to change, also after an earlier attempt of this request.</param>
/// <param name="Topics">The number of topics and queues that the protection covers, or covered.</param>
/// <param name="Remaining">After lifting: another protection that still covers the name, if any.</param>
internal sealed record ChangeProtectionResponse(bool Changed, int Topics, Protection? Remaining = null);
