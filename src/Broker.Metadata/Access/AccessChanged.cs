using System.Collections.Immutable;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using MessagePack;

namespace Broker.Metadata;

/// <summary>Changes ACLs, client quotas and SCRAM credentials. Applying it twice changes nothing more.</summary>
/// <param name="Quotas">A value of 0 removes the quota.</param>
[MessagePackObject]
internal sealed record AccessChanged(
    [property: Key(0)] ImmutableArray<AclBinding> Added,
    [property: Key(1)] ImmutableArray<AclBinding> Removed,
    [property: Key(2)] ImmutableArray<ClientQuota> Quotas,
    [property: Key(3)] CredentialChanges? Credentials = null) : MetadataRecord
{
    /// <summary>Below the floor, but the JSON of a request to the metadata leader has this value.</summary>
    [IgnoreMember]
    public override int RequiredLevel => FeatureLevel.AccessControl;
}
