using System.Collections.Immutable;
using MessagePack;

namespace Broker.Metadata;

/// <summary>SCRAM credentials to set or delete.</summary>
[MessagePackObject]
internal sealed record CredentialChanges([property: Key(0)] ImmutableArray<ScramCredential> Items);
