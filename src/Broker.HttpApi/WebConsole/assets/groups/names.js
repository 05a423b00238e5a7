/**
 * The name by which a queue's applications know it. Its id, which routes and ACLs use, can be a generated one.
 * @param {{ id: string, declaredAs?: ?{ name: string } }} queue
 */
export const nameOf = ({ id, declaredAs }) => declaredAs?.name ?? id;
