// A shop in Node: app.js DRIVER, with the environment and the log that "run" describes.
const { STORE_PORT, SHOP_PORT, PASSWORD } = process.env;
const login = { host: '127.0.0.1', port: +STORE_PORT, user: 'shop', password: PASSWORD, database: 'shop' };

function mysql(name) {
  const pool = require(name + '/promise').createPool(login);
  return {
    write: id => pool.query('INSERT INTO orders VALUES (?)', [id]),
    has: async id => (await pool.query('SELECT 1 FROM orders WHERE id = ?', [id]))[0].length,
  };
}

const drivers = {
  mysql2: () => mysql('mysql2'),
  'mysql2-old': () => mysql('mysql2-old'),
  pg() {
    // Without a listener, an idle connection's error would end the process.
    const pool = new (require('pg').Pool)(login).on('error', () => {});
    return {
      write: id => pool.query('INSERT INTO orders VALUES ($1)', [id]),
      has: async id => (await pool.query('SELECT 1 FROM orders WHERE id = $1', [id])).rowCount,
    };
  },
  ioredis() {
    const redis = new (require('ioredis'))(+STORE_PORT, '127.0.0.1');
    return { write: id => redis.sadd('orders', id), has: id => redis.sismember('orders', id) };
  },
};

const store = drivers[process.argv[2]]();
require('http').createServer(async (request, response) => {
  const id = request.url.split('/').pop();
  let status, body = id;
  try {
    status = request.method === 'PUT' ? (await store.write(id), 201) : await store.has(id) ? 200 : 404;
  } catch (error) {
    [status, body] = [500, error.message];
  }
  if (request.method === 'PUT') console.log(`${Date.now()} ${status} ${id}`);
  response.writeHead(status).end(body);
}).listen(SHOP_PORT, '127.0.0.1');
