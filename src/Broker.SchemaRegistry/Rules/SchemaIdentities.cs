using System.Runtime.CompilerServices;
using Broker.SchemaRegistry.State;
using Broker.Schemas;

namespace Broker.SchemaRegistry.Rules;

/// <summary>
/// The identities of one schema, each computed on first use. They are never stored, so a release can recognize more
/// spellings without a change to the log. One thread at a time.
/// </summary>
internal sealed class SchemaIdentities
{
    /// <summary>An entry lasts as long as a copy of the registry has its schema.</summary>
    private static readonly ConditionalWeakTable<StoredSchema, SchemaIdentities> Stored = [];

    private readonly UInt128[] _byMatch = new UInt128[8];
    private bool _isInvalid;

    public static UInt128? Of(RegistryState state, StoredSchema schema, SchemaMatch match) => Stored
        .GetValue(schema, _ => new())
        .Get(match, () => SchemaParser.Parse(state, schema.Format, schema.ReadText(), schema.References));

    /// <summary>Null for a schema that this build cannot parse, which only its exact text finds.</summary>
    public UInt128? Get(SchemaMatch match, Func<ParsedSchema> parse)
    {
        try
        {
            if (_byMatch[(int)match] == 0 && !_isInvalid)
                _byMatch[(int)match] = parse().IdentityOf(match);
        }
        catch (Exception e) when (e is SchemaException or RegistryException)
        {
            _isInvalid = true;
        }

        return _isInvalid ? null : _byMatch[(int)match];
    }
}
