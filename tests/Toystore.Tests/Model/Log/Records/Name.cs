namespace Toystore.Tests.Model.Log.Records;

/// <summary>The records of the model's one slot: a string, and the head and the fields of a hash.</summary>
internal enum Name
{
    Text,
    Head,
    X,
    Y,
}
